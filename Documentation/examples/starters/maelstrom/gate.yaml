name: mine
checks:
  - name: keeps its promise under a fault
    kind: stored
    # With one node, use "1s kill 0", "2s restart 0"; if it keeps no data, use pause and resume.
    trials: {systems: mine.yaml, duration: 4s, faults: ["1s partition 2|rest", "3s heal"]}
    require:
      - verdict == correct

  # The base is that of --base git:main, or else base/mine.yaml.
  - name: speed
    kind: paired
    trials: {systems: mine.yaml, key-count: 100, duration: 200ms, warm-up: 100ms}    # a JVM needs a longer warm-up
    margin: {throughput: 5%, p50: 5%, p99: 25%}
    on-broken-base: warn
