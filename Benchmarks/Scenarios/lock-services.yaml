name: lock-services
description: Locks with leases as a service, what each costs, and what it keeps when holders are late or servers fail.

# Documentation/choosing.md says what each service promises. A new service needs its name here, in one or both lists.
defaults:
  durability: synced
  duration: 4s
  repetitions: 3

trials:
  # The time to acquire and release a lock. Exclusion can't be checked without contention: the verdict is unknown.
  - group: one client
    # Of the Redis locks, only the one with restart=log writes its keys to disk.
    systems: &services [lock-server, raft-lock, zookeeper-recipe, etcd-recipe, redis-lock, redlock, "redlock[restart=log]"]
    mix: &pairs acquire=1,release=1
    clients: 1
    key-count: 1
    duration: 2s

  # Each client has a lock of its own; one request in a hundred is for a shared one.
  - group: different locks
    systems: *services
    mix: *pairs
    clients: [16, 64]
    key-count: 65
    keys: conflict:1

  # All clients contend for one lock: measures hand-over time and grant order.
  - group: one hot lock
    systems: *services
    mix: *pairs
    clients: [4, 64]
    key-count: 1

  - group: many locks, some of them popular
    systems: *services
    mix: *pairs
    clients: 64
    key-count: 1000
    keys: zipfian:0.99
    hold: 1ms

  # One client holds its locks for three times their lease, as if it was paused. It writes when others have had the lock.
  # Services without fencing tokens can't take part.
  - group: a holder outlives its lease
    systems: &fenced [lock-server, raft-lock, zookeeper-recipe, etcd-recipe]
    population:
      - 1 mix acquire=1,release=1,fenced-write=1 hold 60ms
      - 3 mix acquire=1,release=1,fenced-write=1 hold 2ms
    key-count: 1
    lease: 20ms
    repetitions: 1

  # The leader is killed and restarts with its disk intact.
  - group: a server fails
    systems: *services
    mix: *pairs
    clients: 16
    key-count: 64
    lease: 1s
    timeout: 2s
    duration: 8s
    repetitions: 1
    faults:
      - 2s kill leader
      - 5s restart

  # These locks have no tokens, so nothing protects the data from a late holder. Servers that forget their keys at a
  # restart are here for the table of failure cases.
  - group: a holder outlives its lease, without fencing
    systems: [redis-lock, redlock, "redlock[restart=forget]"]
    population:
      - 1 mix acquire=1,release=1 hold 60ms
      - 3 mix acquire=1,release=1 hold 2ms
    key-count: 1
    lease: 20ms
    repetitions: 1

  # The alternative to a lock: read, compute, compare-and-set, retry.
  - group: no lock at all
    systems: optimistic-update
    clients: 16
    key-count: [1, 1000]
