// The checksum of Redis Cluster was released as part of this module.
@_exported import KeySlots
