name: full
description: All four families, with more systems and loads than the default suite.

defaults:
  duration: 3s
  warm-up: 1s

trials:
  # Every replication protocol and the unreplicated upper bound, with 1 and 256 operations in flight.
  - group: one write at a time
    systems: &replicated
      [unreplicated, primary-backup, raft, multi-paxos, zab, paxos, abd, voting, dynamo]
    durability: synced
    mix: put
    clients: 1
    duration: 2s

  - group: 256 writes at a time
    systems: *replicated
    durability: [memory, synced]
    mix: put
    clients: 16
    in-flight: 16
    key-count: 10k
    duration: 2s

  # The throughput of a replicated log with a thousand operations in flight.
  - group: 1024 writes at a time
    systems: [unreplicated, raft, multi-paxos, zab]
    durability: [memory, synced]
    mix: put
    clients: 32
    in-flight: 32
    key-count: 10k

  # The latency that users see when they arrive independently (open loop).
  - group: open loop
    systems: [unreplicated, raft]
    durability: synced
    mix: get=50,put=50
    clients: 16
    in-flight: 16
    rate: [2k/s, 10k/s]
    arrival: poisson
    duration: 5s

  - group: reads
    systems: ["raft[reads=log]", "raft[reads=read-index]", "raft[reads=lease]"]
    durability: synced
    mix: get=95,put=5
    clients: 16

  # The cost of locks that survive a server failure or have no fencing tokens. Scenarios/lock-services.yaml has more.
  - group: lock services
    systems: [lock-server, raft-lock, etcd-recipe, redis-lock, redlock]
    durability: synced
    mix: acquire=1,release=1
    clients: 16
    key-count: 8
    hold: 200us
    duration: 2s

  - group: locks by messages
    systems: [ricart-agrawala, maekawa, suzuki-kasami, raymond]
    nodes: 4
    durability: memory
    clients: 8
    key-count: 1
    duration: 2s

  - group: locks among threads
    systems: [ttas, mcs, spin-then-park, malthusian, pthread]
    clients: [2, 8]
    duration: 1s
    warm-up: 200ms

  - group: placement
    systems:
      [modulo, slots, ring, ketama, jump, jumpback, rendezvous, maglev, multi-probe, anchor, dx, memento]
    nodes: 100
    key-count: 100k
    duration: 200ms
    warm-up: 50ms

  - group: transactions
    systems: [2pc, saga, tcc]
    durability: synced
    mix: local=25,transfer=75
    clients: [1, 16]
    key-count: 1000
    duration: 2s

  # Which protocol blocks when its coordinator dies. Scenarios/commit.yaml has all steps of each.
  - group: the coordinator is killed
    systems: ["2pc[vote-timeout=200]", "3pc[vote-timeout=200]", "paxos-commit[vote-timeout=200]"]
    faults: [300ms kill coordinator at votes-in, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
