// Records, metrics and results folders were released as parts of this module.
@_exported import Records
