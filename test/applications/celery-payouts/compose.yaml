# A marketplace pays its sellers. The API stores payouts, two workers of Celery transfer them, and a reconciler enqueues overdue ones.
x-app: &app
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  init: true
  restart: unless-stopped
  working_dir: /app
  volumes: ["./app:/app:ro"]
  environment:
    PYTHONPATH: /app/packages:/app
    PYTHONUNBUFFERED: "1"
    DATABASE_URL: postgresql://app:example@db/app
    BROKER_URL: redis://valkey:6379/0
    BANK_URL: ${MINOS_SERVICE_URL:-https://bank.example}
    FLAWS: ${FLAWS:-none}
  depends_on:
    db: { condition: service_healthy }
    valkey: { condition: service_healthy }

services:
  api:
    <<: *app
    command: [python, api.py]
    healthcheck:
      # The table of sockets shows that port 8000 listens.
      test: ["CMD-SHELL", "grep -q ':1F40 0*:0000 0A' /proc/net/tcp"]
      interval: 1s
      retries: 60

  worker:
    <<: *app
    command: [python, worker.py]
    scale: 2
    healthcheck:
      test: ["CMD-SHELL", "test -e /dev/shm/worker-ready"]
      interval: 1s
      retries: 60

  reconciler:
    <<: *app
    command: [python, reconciler.py]

  valkey:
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
  nodes: [api, worker, reconciler, valkey, db]
  may_exit: [worker]
  lease: 5s
  recovery_bound: 25s
