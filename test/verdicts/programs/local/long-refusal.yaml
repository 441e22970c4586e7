time_limit_ms: 7s
faults:
  - { kind: outside-service, how: refuse, target: { by: all }, at_ms: 1500, for_ms: 3000, glitch: true }
