description: Each key of a trial.
checks:
  - kind: stored
    require: verdict == correct
    trials:
      - systems: raft
        nodes: 3
        isolation: processes
        durability: synced
        clients: 4
        in-flight: 2
        threads: 1
        think: 1ms
        mix: get=50,put=50
        keys: zipfian:0.99
        key-count: 10k
        value-size: 64..1024
        timeout: 1s
        warm-up: 1s
        duration: 5s
        faults: [2s kill leader, 3s restart]
        seed: 7
        repetitions: 2
        group: Raft
        question: How fast is it?
        answer: throughput
      - {systems: raft, rate: 500, arrival: poisson, shape: "ramp:0.1..1", capacity: 300, retry: "immediate:1"}
      - {systems: raft, runtime: simulator, rtt: 1ms, jitter: 1ms, bandwidth: 10MB/s}
      - {systems: raft, region-matrix: three-regions, durability: synced, sync-latency: 5ms, disk-bandwidth: 100MB/s}
      - {systems: raft, population: 12 mix get think 1ms, requests: 1000, judge: false}
      - {systems: raft, find-max: p99 < 5ms, find-max-tolerance: 5%}
      - {systems: lock-server, hold: 500us, lease: 10s}
      - {systems: mvcc, transaction: "steps=8,reads=90%"}
      - {connect: "unix:///dev/null/socket", key-prefix: "gate:"}
