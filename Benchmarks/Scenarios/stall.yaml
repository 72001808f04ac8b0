name: stall
description: >-
  A server that stands still for 400 ms, under the same load from an open and from a closed loop. What coordinated
  omission hides; Documentation/trust.md has the picture.
defaults:
  question: Does a stall of 400 ms show in the mean latency?
  answer: latency_mean_ns
  systems: unreplicated
  clients: 1
  duration: 8s
  faults: [4s pause 0, 4400ms resume 0]
trials:
  - group: a stall of 400 ms in 8 s
    rate: 1000
  - group: a stall of 400 ms in 8 s
    think: 1ms
