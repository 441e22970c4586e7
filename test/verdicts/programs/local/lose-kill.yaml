time_limit_ms: 11s
faults:
  - { kind: outside-service, how: lose-answer, target: { by: all }, at_ms: 100, for_ms: 1500, glitch: true }
  - { kind: kill, target: { by: all }, at_ms: 8000, for_ms: 300, glitch: true }
