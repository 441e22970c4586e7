time_limit_ms: 5s
operation_timeout_ms: 2s
faults:
  - { kind: pause, target: { by: all }, at_ms: 1500, for_ms: 1000, glitch: true }
