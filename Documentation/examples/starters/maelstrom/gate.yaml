name: mine
checks:
  - name: keeps its promise under a fault
    kind: stored
    trials: {systems: mine.yaml, duration: 4s, faults: ["1s partition 2|rest", "3s heal"]}
    require:
      - verdict == correct

  # With the base revision checked out in ../base, this fails a change that is slower:
  # - name: no slower than the base
  #   kind: paired
  #   systems: {a: ../base/mine.yaml, b: mine.yaml}
  #   margin: 5%
  #   blocks: 12
