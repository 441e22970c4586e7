time_limit_ms: 10s
faults:
  - { kind: pause, target: { by: all }, at_ms: 1000, for_ms: 700, glitch: true }
  - { kind: kill, target: { by: all }, at_ms: 8000, for_ms: 300, glitch: true }
