time_limit_ms: 14s
faults:
  - { kind: outside-service, how: refuse, target: { by: all }, at_ms: 3000, for_ms: 500, glitch: true }
