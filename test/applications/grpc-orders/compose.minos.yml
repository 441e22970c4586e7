# `minos init` finds these roles and this provider by itself. Only the bound is the author's.
x-minos:
  recovery_bound: 10s
  serve: [orders]
  nodes: [orders, billing, pgbouncer, db]
  outside: ["https://api.stripe.com"]
