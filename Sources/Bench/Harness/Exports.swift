// Records, metrics and results folders were released as parts of this module.
@_exported import Records
// So were outside systems, deployments and addresses.
@_exported import Deployments
