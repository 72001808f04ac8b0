name: files
description: What names on Raft and three replicas cost a file system, and how long it takes to restore redundancy.

defaults:
  durability: synced
  duration: 3s

trials:
  - group: creates of empty files, as in mdtest
    systems: file-system
    mix: create
    clients: 4
    in-flight: 64

  # The same users write keys, for comparison.
  - group: Raft alone
    systems: raft
    mix: put
    value-size: 16
    clients: 4
    in-flight: 64

  - group: create, stat and delete, as in mdtest
    systems: file-system
    mix: create=1,stat=1,delete=1
    clients: 4
    in-flight: 64

  # Each user writes files of 16 MiB.
  - group: IOR, writing
    systems: ["file-system[replicas=1]", "file-system[replicas=2]", file-system]
    nodes: 6
    mix: write
    value-size: 1048576
    clients: 4

  - group: IOR, reading
    systems: file-system
    nodes: 6
    mix: read
    value-size: 1048576
    clients: 4

  # Sixteen files of 4 MiB are written in the warm-up, and then read. Three of four data nodes are left.
  - group: a data node is killed
    systems: ["file-system[dead-ms=1000]"]
    mix: read
    value-size: 262144
    clients: 16
    rate: 200/s
    warm-up: 3s
    duration: 5s
    faults: [2s kill data-node]
