# Pauses the only node for half of the run. Only the first write of each client is then indeterminate, because the client
# cannot connect again. So the limit is lower than usual.
concurrency: 32
operation_timeout_ms: 300
time_limit_ms: 6000
requirements: { max_info_share: 0.02 }
nemesis:
  faults:
    - { kind: pause, at_ms: 1000, for_ms: 3000, target: { by: all } }
