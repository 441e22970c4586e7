time_limit_ms: 8s
rate_per_s: 20
faults:
  - {
      kind: kill-caller,
      requests: [POST /take],
      target: { by: name, nodes: [worker] },
      at_ms: 2000,
      for_ms: 3000,
      stops_load: true,
    }
