x-minos:
  outside: [mailpit]
  recovery_bound: 75s # Postfix may avoid a failed database for a minute.
