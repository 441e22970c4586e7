x-minos:
  outside: [mailpit]
  recovery_bound: 20s
