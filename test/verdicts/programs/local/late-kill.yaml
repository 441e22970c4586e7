time_limit_ms: 14s
faults:
  - { kind: kill, target: { by: all }, at_ms: 5000, for_ms: 300, glitch: true }
