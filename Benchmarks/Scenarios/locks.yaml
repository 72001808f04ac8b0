name: locks
description: Locks as a service, by messages and among threads, under little and much contention.

defaults:
  repetitions: 3

trials:
  - group: lock service
    systems: lock-server
    durability: [memory, synced]
    clients: [1, 4, 16, 64]
    key-count: [1, 64]
    duration: 5s

  - group: lock service, held for a while
    systems: lock-server
    durability: memory
    clients: 16
    key-count: 1
    hold: 1ms
    duration: 5s

  # Nodes that agree by messages which of them has the lock.
  - group: by messages
    systems: &by-messages [lamport, ricart-agrawala, maekawa, token-ring, suzuki-kasami, raymond]
    nodes: 4
    durability: memory
    clients: [1, 4, 16]
    key-count: 1
    duration: 3s

  - group: by messages, many locks
    systems: *by-messages
    nodes: 4
    durability: memory
    clients: 16
    key-count: 64
    keys: zipfian:0.99
    duration: 3s

  - group: by messages, a node crashes
    systems: *by-messages
    nodes: 4
    durability: memory
    clients: 8
    key-count: 1
    timeout: 500ms
    duration: 4s
    repetitions: 1
    faults: 2s kill 3

  # Among threads of one process.
  - group: threads, one lock
    systems:
      [tas, ttas, ticket, array, mcs, clh, futex, spin-then-park, malthusian, pthread, swift-mutex, dispatch-semaphore]
    clients: [1, 2, 4, 8]
    duration: 1s
    warm-up: 200ms

  - group: threads, 64 locks, some of them popular
    systems: [ttas, mcs, spin-then-park, pthread]
    key-count: 64
    keys: zipfian:0.99
    clients: [2, 8]
    duration: 1s
    warm-up: 200ms

  - group: threads, mostly readers
    systems: [spin-then-park, pthread-rw, phase-fair, seqlock, optimistic]
    mix: read=95,acquire=5
    value-size: 256
    clients: [2, 8]
    duration: 1s
    warm-up: 200ms

  - group: threads, one of them greedy
    systems: [ttas, mcs, spin-then-park, malthusian, pthread]
    population: [1 mix acquire hold 5us, 3 mix acquire think 1us]
    duration: 1s
    warm-up: 200ms

  # With guard=none values are lost, the verdict is violated, and the run exits with 4, so it is omitted.
  - group: threads, lock-free stack
    systems: ["cas-stack[guard=tag]", "cas-stack[guard=hazard]"]
    clients: [2, 8]
    duration: 1s
    warm-up: 200ms
