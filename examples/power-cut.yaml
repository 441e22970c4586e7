# Finds a follower that answers before its write is on disk. docs/faults.md#power-cuts explains the steps.
#   minos run --plan examples/power-cut.yaml --mutant M21    a violation
#   minos run --plan examples/power-cut.yaml                 valid
name: power-cut
nodes: 3
rate_per_s: 100
time_limit_ms: 24000
operation_timeout_ms: 2000
# On a busy machine, a single cut can miss the bug, so there are four. The first violation ends the run.
nemesis:
  faults:
    - {
        kind: power-cut,
        at_ms: 1000,
        for_ms: 50,
        glitch: true,
        target: { by: follower, group: 0 },
        behind_ms: 300,
        hang_ms: 1500,
      }
    - {
        kind: power-cut,
        at_ms: 7000,
        for_ms: 50,
        glitch: true,
        target: { by: follower, group: 0 },
        behind_ms: 300,
        hang_ms: 1500,
      }
    - {
        kind: power-cut,
        at_ms: 13000,
        for_ms: 50,
        glitch: true,
        target: { by: follower, group: 0 },
        behind_ms: 300,
        hang_ms: 1500,
      }
    - {
        kind: power-cut,
        at_ms: 19000,
        for_ms: 50,
        glitch: true,
        target: { by: follower, group: 0 },
        behind_ms: 300,
        hang_ms: 1500,
      }
