x-minos:
  outside: ["https://events.pagerduty.com"]
  recovery_bound: 20s
