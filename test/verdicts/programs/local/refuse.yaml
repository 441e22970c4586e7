time_limit_ms: 4s
faults:
  - { kind: outside-service, how: refuse, target: { by: all }, at_ms: 1000, for_ms: 500, glitch: true }
