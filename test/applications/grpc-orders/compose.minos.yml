x-minos:
  recovery_bound: 10s
  outside: ["https://api.stripe.com"]
