name: checks
description: Each kind of check, and each form of a condition.
checks:
  - name: costs
    kind: exact
    systems: [raft, "raft[reads=lease]"]
    nodes: [3, 5]
    seeds: 1..20
    operations: 200
    require: [messages_per_op == audit, put.message_delays == 4, simulated_digest == baseline, verdict == correct]
  - {name: all systems, kind: exact, systems: all, seeds: 1, require: verdict != violated}
  - name: bounds
    kind: stored
    trials: {systems: raft, repetitions: 3}
    require: [p99 < 20ms, p99 <= baseline + 5ms, throughput > 100, throughput >= baseline * 0.9]
  - {name: scenario file, kind: stored, scenario: ../scenario.yaml, require: verdict == correct}
  - name: builds
    kind: paired
    scenario: smoke
    metrics: [throughput, p99]
    margin: 2%
    resolution: 0.1
    budget: 5m
  - name: system files
    kind: paired
    systems: {a: ../systems/store.yaml, b: "../systems/store.yaml[reads=local]"}
    blocks: 30
  - name: servers
    kind: paired
    servers: {a: base/server $PORT, b: ./server $PORT, start-timeout: 30s}
    trials: {clients: 4}
