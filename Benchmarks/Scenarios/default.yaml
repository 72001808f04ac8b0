name: default
description: A few systems of each of the four families, in about two minutes. The scenario 'full' has more.

# Each of a ranking's blocks starts its nodes anew, and a synced node first fills its log with zeros. So the
# rankings keep their logs in memory.
defaults:
  duration: 1200ms
  warm-up: 400ms

trials:
  # A scaling curve. Scenarios/consensus.yaml has all protocols, and the unreplicated upper bound.
  - group: more clients
    question: How do replicated writes grow with clients?
    systems: [raft, multi-paxos, paxos]
    durability: memory
    mix: put
    clients: [1, 8, 64]
    key-count: 10k
    duration: 400ms
    warm-up: 200ms

  # The latency that users see when they arrive independently (open loop).
  - group: open loop
    question: What does replication add to latency?
    answer: p50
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
    question: Which lock service is fastest?
    systems: [lock-server, raft-lock, redis-lock]
    durability: memory
    mix: acquire=1,release=1
    clients: 16
    key-count: 8
    hold: 200us

  - group: locks by messages
    question: Which lock without a server is fastest?
    systems: [ricart-agrawala, maekawa, suzuki-kasami]
    nodes: 4
    durability: memory
    clients: 8
    key-count: 1

  - group: locks among threads
    question: Which lock among threads is fairest?
    answer: fairness
    systems: [ttas, mcs, spin-then-park, malthusian, pthread]
    clients: 8
    duration: 800ms
    warm-up: 160ms

  - group: placement
    question: How many keys move when a node joins?
    answer: keys_moved_fraction
    systems: [modulo, ring, jump, rendezvous, maglev, anchor]
    nodes: 100
    key-count: 30k
    duration: 200ms
    warm-up: 50ms

  # Placement at work. The scenarios balancing, rebalancing and hash-tables have more.
  - group: load balancers
    question: Which load balancer keeps latency low?
    answer: latency_mean_ns
    systems: [random-choice, two-choices]
    rate: 1120/s
    arrival: poisson
    clients: 1
    in-flight: 512
    duration: 2s
    warm-up: 300ms

  - group: a node joins
    question: How much data moves when a store gains a node?
    answer: moved_bytes
    systems: ["sharded-store[placement=modulo]", "sharded-store[placement=ring]"]
    faults: [500ms join spare]
    durability: synced
    value-size: 4096
    rate: 1000/s
    duration: 2s
    warm-up: 300ms

  - group: hash tables
    question: How long does a lookup in a distributed hash table take?
    systems: [chord, kademlia]
    rate: 500/s
    warm-up: 300ms

  - group: transactions
    question: Is two-phase commit slower than a saga?
    systems: [2pc, saga]
    durability: memory
    mix: local=25,transfer=75
    clients: 16
    key-count: 1000

  # What the weak isolation levels let through. Scenarios/transactions.yaml has more.
  - group: isolation levels
    question: What does stronger isolation cost?
    systems: ["mvcc[level=read-committed]", "mvcc[level=snapshot-isolation]", "mvcc[level=serializable]", 2pl]
    nodes: 1
    durability: memory
    clients: 16
    duration: 1s
    warm-up: 300ms

  # Which protocol blocks when its coordinator dies. Scenarios/commit.yaml has all steps of each.
  - group: the coordinator is killed
    question: How long do locks stay blocked while the coordinator is down for 1.5 s?
    answer: blocked
    systems: ["2pc[vote-timeout=200]", "3pc[vote-timeout=200]", "paxos-commit[vote-timeout=200]"]
    faults: [300ms kill coordinator at votes-in, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
