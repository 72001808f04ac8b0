name: database
description: What partitions cost beside one Raft group, what splits, moves and a dead node do, and the price of a transaction across partitions.

defaults:
  durability: synced
  clients: 4
  duration: 3s

trials:
  - group: 1,024 writes at a time
    systems: [raft, "sharded-db[partitions=1]", sharded-db, "sharded-db[partitions=1000]"]
    mix: put
    in-flight: 256
    key-count: 100k

  - group: YCSB A, B, C and F
    systems: [raft, sharded-db]
    mix: ["get=50,put=50", "get=95,put=5", get, "get=50,cas=50"]
    keys: zipfian
    in-flight: 16

  - group: YCSB D
    systems: [raft, sharded-db]
    mix: get=95,put=5
    keys: latest
    in-flight: 16

  - group: YCSB E
    systems: [sharded-db-scan]
    keys: zipfian

  # Five nodes, so that a move has a node to copy the partition to.
  - group: ten splits or moves a second
    systems: [sharded-db, "sharded-db[reshape-ms=500]"]
    nodes: 5
    rate: 5000/s
    in-flight: 128

  - group: a node is killed
    systems: [raft, sharded-db]
    rate: 2000/s
    in-flight: 512
    faults: [1s kill leader, 2s restart]

  # Each transaction updates two keys. With so many keys, conflicts are rare. mvcc has two shards and no replicas.
  - group: one transaction at a time, inside a partition and across two
    systems: [sharded-db-txn, mvcc]
    mix: ycsb
    transaction: ["steps=2,reads=0%,cross=0%", "steps=2,reads=0%,cross=100%"]
    key-count: 4096
    clients: 1

  - group: lists and the bank, while partitions split and move
    systems: ["sharded-db-txn[reshape-ms=500]"]
    nodes: 5
    mix: ["list-append=80,write-skew=15,long=5", "bank=90,bank-audit=10"]
