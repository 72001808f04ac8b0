name: real
description: etcd, ZooKeeper, Consul, PostgreSQL and Redis beside our own systems, with speed, failover and verdict.

# 'coordbench list NAME' says how each is set up. With --skip-missing, those that aren't installed are left out.
defaults:
  durability: synced

trials:
  - group: reads and writes
    systems: [etcd, zookeeper, consul, "redis[mode=sentinel]", raft, zab, postgresql]
    duration: 8s

  # The timeout is short, because a request that a dead leader has swallowed takes all of it.
  - group: leader killed
    systems: &replicated [etcd, zookeeper, consul, "redis[mode=sentinel]", raft, zab]
    timeout: 500ms
    duration: 8s
    faults: [2s kill leader]

  # Two clients stay with the old leader. ZooKeeper's followers wait 10 s for a silent leader.
  - group: leader cut off
    systems: *replicated
    timeout: 500ms
    duration: 18s
    faults: &partition ["1s partition leader,c0,c1|rest", 16s heal]

  # Two clients for each lock.
  - group: contended locks
    systems: &locks
      - etcd-lock
      - zookeeper-lock
      - consul-lock
      - redis-server-lock[mode=sentinel]
      - raft-lock
      - redis-server-redlock
      - postgresql-lock
    mix: &pairs acquire=1,release=1
    hold: 1ms
    duration: 8s

  - group: leader cut off
    systems: [etcd-lock, zookeeper-lock, consul-lock, "redis-server-lock[mode=sentinel]", raft-lock, redis-server-redlock]
    mix: *pairs
    hold: 1ms
    lease: 1s
    timeout: 1s
    duration: 18s
    faults: *partition

  # One client holds a lock for 7 s, as if it were paused. Consul's shortest session outlasts that, and PostgreSQL has none.
  - group: a holder pauses
    systems: *locks
    population:
      - 1 mix acquire=1,release=1 hold 7s
      - 3 mix acquire=1,release=1 hold 1ms
    key-count: 1
    lease: 1s
    timeout: 10s
    warm-up: 0s
    duration: 8s
