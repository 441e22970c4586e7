compose: compose.yaml
client: python3 client.py effects
settings: STYLE=gives-up
rate_per_s: 20
concurrency: 3
time_limit_ms: 20s
recovery_bound_ms: 5s
faults:
  - { kind: outside-service, how: refuse, target: { by: all }, at_ms: 2000, for_ms: 1000, glitch: true }
  - {
      kind: crash-point,
      point: "sync *",
      how: hang,
      target: { by: name, nodes: [api] },
      at_ms: 11000,
      for_ms: 500,
      glitch: true,
    }
