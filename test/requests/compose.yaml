# A worker that takes its jobs from a queue over HTTP. The queue keeps them only in memory, so it must not be killed.
services:
  queue:
    image: ${NODE_IMAGE:-node:26-slim}
    command: ["node", "/app/queue.mjs"]
    volumes: [".:/app:ro"]
    expose: [8000]
    healthcheck:
      test: ["CMD", "node", "-e", "net.connect(8000, '127.0.0.1', () => process.exit())"]
      interval: 1s
  worker:
    image: ${NODE_IMAGE:-node:26-slim}
    command: ["node", "/app/worker.mjs"]
    volumes: [".:/app:ro"]
    environment: { ACK: "${ACK:-late}" }
    depends_on: [queue]

x-minos:
  nodes: [queue, worker]
  serve: [queue]
  recovery_bound: 4s
