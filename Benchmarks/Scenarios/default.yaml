name: default
description: A few systems of each of the four families, in about two minutes. The scenario 'full' has more.

# Each of a ranking's eight blocks starts its nodes anew, and a synced node first fills its log with zeros. So the
# rankings keep their logs in memory.
defaults:
  duration: 1200ms
  warm-up: 400ms

trials:
  # Replicated logs and the unreplicated upper bound.
  - group: 256 writes at a time
    systems: [unreplicated, raft, zab]
    durability: memory
    mix: put
    clients: 16
    in-flight: 16
    key-count: 10k
    duration: 2s

  # The latency that users see when they arrive independently (open loop).
  - group: open loop
    systems: [unreplicated, raft]
    durability: synced
    mix: get=50,put=50
    clients: 16
    in-flight: 16
    rate: 5k/s
    arrival: poisson
    duration: 2s

  # The cost of locks that survive a server failure or have no fencing tokens. Scenarios/lock-services.yaml has more.
  - group: lock services
    systems: [lock-server, raft-lock, redis-lock]
    durability: memory
    mix: acquire=1,release=1
    clients: 16
    key-count: 8
    hold: 200us

  - group: locks by messages
    systems: [ricart-agrawala, maekawa, suzuki-kasami]
    nodes: 4
    durability: memory
    clients: 8
    key-count: 1

  - group: locks among threads
    systems: [ttas, mcs, spin-then-park, malthusian, pthread]
    clients: [2, 8]
    duration: 800ms
    warm-up: 160ms

  - group: placement
    systems: [modulo, ring, jump, rendezvous, maglev, anchor]
    nodes: 100
    key-count: 30k
    duration: 200ms
    warm-up: 50ms

  # Placement at work. The scenarios balancing, rebalancing and hash-tables have more.
  - group: load balancers
    systems: [random-choice, two-choices]
    rate: 1120/s
    arrival: poisson
    clients: 1
    in-flight: 512
    duration: 2s
    warm-up: 300ms

  - group: a node joins
    systems: ["sharded-store[placement=modulo]", "sharded-store[placement=ring]"]
    faults: [500ms join spare]
    durability: synced
    value-size: 4096
    rate: 1000/s
    duration: 2s
    warm-up: 300ms

  - group: hash tables
    systems: [chord, kademlia]
    rate: 500/s
    warm-up: 300ms

  - group: transactions
    systems: [2pc, saga]
    durability: memory
    mix: local=25,transfer=75
    clients: 16
    key-count: 1000

  # What the weak isolation levels let through. Scenarios/transactions.yaml has more.
  - group: isolation levels
    systems: ["mvcc[level=read-committed]", "mvcc[level=snapshot-isolation]", "mvcc[level=serializable]", 2pl]
    nodes: 1
    durability: memory
    clients: 16
    duration: 1s
    warm-up: 300ms

  # Which protocol blocks when its coordinator dies. Scenarios/commit.yaml has all steps of each.
  - group: the coordinator is killed
    systems: ["2pc[vote-timeout=200]", "3pc[vote-timeout=200]", "paxos-commit[vote-timeout=200]"]
    faults: [300ms kill coordinator at votes-in, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
