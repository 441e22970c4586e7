# The answer to a single extension of the lock is lost. The fault counts its time from the request that it hits.
name: lost-answer
time_limit_ms: 20s
faults:
  - { kind: lost-answers, candidate: leader, target: { by: all }, at_ms: 3000, for_ms: 1, glitch: true }
