// The locks on Redis were released as part of this module.
@_exported import Redlock
