# Kills the only database twice.
rate_per_s: 40
concurrency: 16
time_limit_ms: 18000
nemesis:
  faults:
    - { kind: kill, at_ms: 1000, for_ms: 3000, target: { by: name, nodes: [db] } }
    - { kind: kill, at_ms: 12500, for_ms: 3000, target: { by: name, nodes: [db] } }
