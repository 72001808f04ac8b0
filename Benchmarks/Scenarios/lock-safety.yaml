name: lock-safety
description: The locks of etcd, ZooKeeper, Consul, PostgreSQL and Redis under four failures. Can two clients hold one?

# Documentation/choosing.md explains the table. With --skip-missing, locks that aren't installed are left out.
# Two clients want one lock. Failures are detected after about a second everywhere, which is not the products' default.
defaults:
  answer: lock_overlaps
  durability: synced
  mix: acquire=1,release=1
  clients: 2
  key-count: 1
  warm-up: 0s

trials:
  - group: paused holder
    systems:
      - etcd-lock
      - &zookeeper zookeeper-lock[tick-ms=200,jvm-warm-up-s=0]
      - postgresql-lock
      - redis-server-lock
      - &sentinel redis-server-lock[mode=sentinel]
      - redis-server-redlock
    hold: 50ms
    lease: 1s
    duration: 4500ms
    faults: [500ms pause holder, 4s resume holder]

  # Consul's shortest session lasts up to 20 s. Its default lock delay would need a pause that is 14 s longer.
  - group: paused holder
    systems: &consul consul-lock[lock-delay=1000]
    hold: 50ms
    lease: 1s
    timeout: 25s
    duration: 24s
    faults: [500ms pause holder, 23500ms resume holder]

  # The leader dies during a hold that outlasts the failover, and comes back with its data.
  - group: killed leader
    systems: [etcd-lock, *zookeeper, *consul, postgresql-lock, redis-server-lock, *sentinel, redis-server-redlock]
    hold: 3500ms
    think: 300ms
    lease: 4s
    timeout: 8s
    duration: 4500ms
    faults: [300ms kill leader, 2s restart]

  # Two clients stay with the old leader, and two are on the other side. A single server has no such failure.
  - group: partition
    systems: [etcd-lock, *zookeeper, *consul, *sentinel, redis-server-redlock]
    clients: 4
    hold: 50ms
    lease: 1s
    timeout: 1s
    duration: 6500ms
    faults: ["500ms partition leader,c0,c1|rest", 5500ms heal]

  # The leader restarts with an empty disk during a hold.
  - group: lost data
    systems: [etcd-lock, *zookeeper, *consul, postgresql-lock, redis-server-lock, *sentinel]
    hold: 3500ms
    think: 300ms
    lease: 4s
    timeout: 8s
    duration: 4500ms
    faults: [300ms wipe leader, 400ms restart]

  # Redlock has no leader. A holder needs only three of its five servers, so two are away when the second hold begins.
  - group: lost data
    systems: redis-server-redlock
    hold: 1400ms
    lease: 1600ms
    duration: 3500ms
    faults: [200ms kill 3, 200ms kill 4, 2s restart 3, 2s restart 4, 2s wipe 0, 2100ms restart 0]
