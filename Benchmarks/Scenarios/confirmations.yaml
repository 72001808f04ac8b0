name: confirmations
description: How many confirmations stop which attacker in proof of work, what selfish mining earns, and what delay costs.

# A message takes 0.1 ms and a block 20 ms, so the formulas' assumption that blocks spread at once almost holds.
defaults:
  runtime: simulator
  nodes: 2
  durability: memory
  clients: 1
  in-flight: 1
  timeout: 60s
  warm-up: 0s
  duration: 10min

trials:
  - group: double spend
    systems:
      - "proof-of-work[attack=double-spend,attacker=10,depth=1]"
      - "proof-of-work[attack=double-spend,attacker=10,depth=3]"
      - "proof-of-work[attack=double-spend,attacker=30,depth=1]"
      - "proof-of-work[attack=double-spend,attacker=30,depth=5]"
      - "proof-of-work[attack=double-spend,attacker=30,depth=12]"

  - group: selfish mining
    systems:
      - "proof-of-work[attack=selfish,attacker=25]"
      - "proof-of-work[attack=selfish,attacker=25,gamma=50]"
      - "proof-of-work[attack=selfish,attacker=40]"
      - "proof-of-work[attack=selfish,attacker=40,gamma=50]"

  - group: honest miners far apart
    systems: "proof-of-work[block-ms=20]"
    nodes: 8
    clients: 8
    rtt: [1ms, 5ms, 20ms]
    duration: 60s
