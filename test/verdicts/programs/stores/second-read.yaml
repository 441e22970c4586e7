time_limit_ms: 5s
nodes: 1
faults:
  - {
      kind: crash-point,
      point: "read log",
      skip: 1,
      how: EIO,
      starting: true,
      target: { by: all },
      at_ms: 1000,
      for_ms: 1500,
    }
