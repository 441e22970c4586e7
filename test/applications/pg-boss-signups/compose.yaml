# A subscription service. Its API stores signups in PostgreSQL, and two workers of pg-boss open the accounts and greet them.
x-app: &app
  image: ${IMAGE_PREFIX:-}node:26-slim
  init: true
  restart: unless-stopped
  working_dir: /app
  volumes: ["./app:/app:ro"]
  environment:
    DATABASE_URL: postgresql://app:example@db/app
    PROVIDER_URL: ${MINOS_SERVICE_URL:-https://provider.example}
    FLAWS: ${FLAWS:-none}
  depends_on:
    db: { condition: service_healthy }

services:
  api:
    <<: *app
    command: [node, api.mjs]
    healthcheck:
      # The table of sockets shows that port 8000 listens, at less cost than a start of Node.js.
      test: ["CMD-SHELL", "grep -q ':1F40 0*:0000 0A' /proc/net/tcp"]
      interval: 1s
      retries: 60

  worker:
    <<: *app
    command: [node, worker.mjs]
    scale: 2
    # The API creates the tables of pg-boss.
    depends_on:
      api: { condition: service_healthy }
      db: { condition: service_healthy }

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
  nodes: [api, worker, db]
  lease: 3s
  recovery_bound: 15s
