faults:
  - { kind: outside-service, how: throttle, target: { by: all }, at_ms: 1000, for_ms: 3000 }
