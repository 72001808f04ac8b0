name: smoke
description: A glance at every family in under a minute, to see that all of it works and is judged correct.

defaults:
  duration: 700ms
  warm-up: 200ms

trials:
  - systems: [unreplicated, raft]
    durability: [memory, synced]
    clients: 8
    key-count: 100

  - systems: [primary-backup, multi-paxos, zab, paxos, abd, voting, dynamo]
    clients: 4
    key-count: 100

  - systems: raft
    durability: synced
    rate: 500/s
    arrival: poisson
    clients: 8

  # The order of grants is tested only if several clients wait for one lock.
  - systems: [lock-server, raft-lock]
    durability: synced
    clients: 8
    key-count: 2

  - systems: [optimistic-update, 2pc]
    durability: synced
    clients: 8
    key-count: 16

  - systems: [ttas, ticket, mcs, pthread]
    clients: 4

  - systems: [two-choices, sharded-store, chord]
    clients: 4
    key-count: 100

  - systems: [ring, jump]
