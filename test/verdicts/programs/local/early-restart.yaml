time_limit_ms: 7s
faults:
  - { kind: terminate, target: { by: all }, before_first: [dequeue], at_ms: 1000, for_ms: 1, glitch: true }
