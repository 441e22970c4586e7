x-minos:
  outside: ["https://events.pagerduty.com"]
  recovery_bound: 20s
  needs_survivor: true # Alerts are kept only in memory, because Prometheus sends them again.
