name: merge
description: This change against the branch that it is for.
checks:
  - name: server
    kind: paired
    trials: {systems: mine.yaml, clients: 16, mix: "get=50,put=50"}
    metrics: [throughput, latency_p99]
    margin: 5%
    budget: 3m
