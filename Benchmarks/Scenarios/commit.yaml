name: commit
description: Bank transfers over a sharded store, committed atomically.

defaults:
  systems: 2pc
  duration: 5s
  repetitions: 3

trials:
  - group: concurrency
    durability: [memory, synced]
    clients: [1, 16, 64]
    key-count: 10k

  - group: contention
    durability: synced
    clients: 16
    key-count: [16, 256, 10k]
    keys: [uniform, zipfian:0.99]

  # The cost of atomic commit: a local transfer compared with transfers across two participants and across all.
  - group: protocols side by side
    systems:
      [2pc, "2pc[presumed=nothing]", "2pc[presumed=commit]", 3pc, "paxos-commit[faults=0]", paxos-commit,
       "paxos-commit[learn=direct]"]
    durability: synced
    mix: local=25,transfer=50,payout=25
    clients: [1, 16]
    key-count: 10k

  # The gain from not locking between steps: transactions conflict with 16 accounts, and hardly ever with 10,000.
  - group: with and without locks
    systems: [2pc, saga, tcc, outbox]
    durability: synced
    mix: transfer=95,audit=5
    clients: 16
    key-count: [16, 10k]

  # The coordinator is killed at each point of each protocol and returns 1.5 s later, in about a minute. The report's table says
  # which participants were blocked, and for how long. Documentation/choosing.md explains it.
  - group: the coordinator is killed
    systems: &protocols ["2pc[vote-timeout=200]", "3pc[vote-timeout=200]", "paxos-commit[vote-timeout=200]"]
    faults: [300ms kill coordinator at prepare-sent, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
    repetitions: 1

  - group: the coordinator is killed
    systems: *protocols
    faults: [300ms kill coordinator at votes-in, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
    repetitions: 1

  - group: the coordinator is killed
    systems: "2pc[vote-timeout=200,last-agent=on]"
    faults: [300ms kill coordinator at delegated, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
    repetitions: 1

  - group: the coordinator is killed
    systems: "3pc[vote-timeout=200]"
    faults: [300ms kill coordinator at pre-committed, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
    repetitions: 1

  - group: the coordinator is killed
    systems: *protocols
    faults: [300ms kill coordinator at decided, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
    repetitions: 1

  - group: the coordinator is killed
    systems: *protocols
    faults: [300ms kill coordinator at outcome-sent, 1800ms restart]
    durability: synced
    clients: 16
    warm-up: 300ms
    duration: 2500ms
    repetitions: 1
