# The requests of the leader stall for two and a half leases.
name: stall
time_limit_ms: 25s
faults:
  - { kind: silent-connections, candidate: leader, target: { by: all }, at_ms: 3000, for_ms: 15000 }
