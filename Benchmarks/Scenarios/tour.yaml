name: tour
description: One question for each of the four families, in under two minutes.

defaults:
  duration: 1s
  warm-up: 400ms

trials:
  - group: consensus
    question: How far do Raft and Paxos scale?
    systems: [raft, paxos]
    mix: put
    clients: 1..256x4

  - group: locks
    question: Which lock service is fairest?
    answer: fairness
    systems: [lock-server, raft-lock, redis-lock]
    keys: single

  - group: rings
    question: How many virtual nodes are enough?
    systems: "ring[vnodes=4..1024x4]"
    duration: 200ms

  - group: commit
    question: How long is the tail of two-phase commit?
    answer: p99
    systems: [2pc, 3pc, saga]
    mix: transfer
    duration: 2s
