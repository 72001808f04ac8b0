trials:
  - {systems: raft}
