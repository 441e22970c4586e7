route:
  receiver: on-call
  group_by: [alertname, order]
  # By default, an alert waits for 30 s, and a failed page for five minutes.
  group_wait: 0s
  group_interval: 5s

receivers:
  - name: on-call
    pagerduty_configs:
      - routing_key: made-up
        send_resolved: false
