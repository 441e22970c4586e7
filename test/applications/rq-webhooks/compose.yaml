# A sender of webhooks. Its API stores events in PostgreSQL, two workers of RQ deliver them, and a sweeper enqueues overdue ones.
x-app: &app
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  init: true
  restart: unless-stopped
  working_dir: /app
  volumes: ["./app:/app:ro"]
  environment:
    PYTHONPATH: /app/packages
    PYTHONUNBUFFERED: "1"
    DATABASE_URL: postgresql://app:example@db/app
    QUEUE_HOST: queue
    RECEIVER_URL: ${MINOS_SERVICE_URL:-https://receiver.example}
    FLAWS: ${FLAWS:-none}
  depends_on:
    db: { condition: service_healthy }
    queue: { condition: service_healthy }

services:
  api:
    <<: *app
    command: [python, api.py]
    healthcheck:
      # The table of sockets shows that port 8000 listens, at less cost than a start of Python.
      test: ["CMD-SHELL", "grep -q ':1F40 0*:0000 0A' /proc/net/tcp"]
      interval: 1s
      retries: 60

  worker:
    <<: *app
    command: [python, worker.py]
    scale: 2

  sweeper:
    <<: *app
    command: [python, sweeper.py]

  queue:
    image: ${IMAGE_PREFIX:-}valkey/valkey:9.1.0
    restart: unless-stopped
    command: valkey-server --appendonly yes --appendfsync always
    volumes: ["/data"]
    healthcheck:
      test: ["CMD", "valkey-cli", "ping"]
      interval: 1s
      retries: 60

  db:
    image: ${IMAGE_PREFIX:-}postgres:15
    restart: unless-stopped
    # PostgreSQL refuses to start if a kill has left its lock file empty. No other server can hold this container's volume.
    command: [sh, -c, 'rm -f "$$PGDATA/postmaster.pid"; exec docker-entrypoint.sh postgres']
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: example }
    volumes: ["/var/lib/postgresql/data", "./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "app"]
      interval: 1s
      retries: 60

x-minos:
  serve: [api]
  nodes: [api, worker, sweeper, queue, db]
  lease: 3s
  recovery_bound: 15s
