name: against-etcd
description: raft-lock beside the lock of etcd itself, on three servers each that sync every write.

defaults:
  durability: synced
  nodes: 3

trials:
  # Each user has a lock of its own; one request in a hundred is for a shared one. Both ask the leader.
  - group: different locks
    systems: [raft-lock, "etcd-lock[contact=leader]"]
    mix: acquire=1,release=1
    clients: 8
    in-flight: 8
    key-count: 65
    keys: conflict:1
    hold: 1ms
