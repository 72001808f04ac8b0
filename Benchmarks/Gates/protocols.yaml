name: protocols
description: What single operations cost, exactly as the papers say, and seeds under faults that break no promise.

checks:
  - name: costs
    kind: exact
    systems: all
    require:
      - message_delays == audit
      - messages_per_op == audit
      - sync_delays == audit
      - syncs_per_op == audit

  # A request's cost can be counted only without a service time.
  - name: costs of balancers
    kind: exact
    systems: ["round-robin[service-us=0]", "prequal[service-us=0]"]
    require:
      - message_delays == audit
      - messages_per_op == audit

  - name: bytes on the wire
    kind: exact
    systems: all
    require: bytes_per_op == baseline

  - name: safety
    kind: exact
    systems:
      [unreplicated, raft, zab, abd, voting, multi-paxos, primary-backup, dynamo, paxos, lock-server, lamport,
       ricart-agrawala, maekawa, token-ring, suzuki-kasami, raymond]
    seeds: 101..120
    operations: 60
    require: verdict == correct

  # Longer runs, so that clients wait for each other with every seed.
  - name: safety of lock services
    kind: exact
    systems: [raft-lock, zookeeper-recipe, etcd-recipe, redis-lock, redlock, optimistic-update]
    seeds: 101..110
    operations: 200
    require: verdict == correct

  # Short runs: after longer ones, too many transfers without an answer can leave the verdict on a bank unknown.
  - name: safety of commits
    kind: exact
    systems: [2pc, 3pc, paxos-commit, saga, tcc, outbox]
    seeds: 113..120
    operations: 20
    require: verdict == correct

  - name: safety of transactions
    kind: exact
    systems: [2pl, occ, mvcc, percolator]
    seeds: 101..110
    operations: 100
    require: verdict == correct

  - name: safety of ledgers
    kind: exact
    systems: ["pbft[signatures=hash]", "hotstuff[signatures=hash]", proof-of-work]
    seeds: 101..105
    operations: 100
    require: verdict == correct

  - name: safety of the sharded database
    kind: exact
    systems:
      - "sharded-db[partitions=2,reshape-ms=100,reshapes=5]"
      - "sharded-db-scan[split-keys=2]"
      - "sharded-db-txn[partitions=2,reshape-ms=100,reshapes=5]"
    seeds: 101..105
    operations: 100
    require: verdict == correct

  - name: safety of placement at work
    kind: exact
    systems:
      [round-robin, random-choice, least-requests, two-choices, peak-ewma, prequal, affinity, sharded-store, chord,
       kademlia]
    seeds: 101..105
    operations: 100
    require: verdict == correct

  - name: safety of the file system
    kind: exact
    systems: file-system
    seeds: 101..105
    operations: 300
    require: verdict == correct
