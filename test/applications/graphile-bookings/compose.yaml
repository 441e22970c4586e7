# A hotel takes bookings. Two workers of Graphile Worker charge each deposit, and then send the confirmation.
x-app: &app
  image: ${IMAGE_PREFIX:-}node:26-slim
  init: true
  restart: unless-stopped
  working_dir: /app
  volumes: ["./app:/app:ro"]
  environment:
    DATABASE_URL: postgresql://app:example@db/app
    PAYMENTS_URL: ${MINOS_SERVICE_URL:-https://payments.example}
    MAIL_URL: ${MINOS_SERVICE_URL:-https://mail.example}
    FLAWS: ${FLAWS:-none}
  depends_on:
    migrate: { condition: service_completed_successfully }

services:
  migrate:
    <<: *app
    restart: "no"
    command: [node, migrate.js]
    depends_on:
      db: { condition: service_healthy }

  api:
    <<: *app
    command: [node, api.js]
    healthcheck:
      # The table of sockets shows that port 8000 listens.
      test: ["CMD-SHELL", "grep -q ':1F40 0*:0000 0A' /proc/net/tcp"]
      interval: 1s
      retries: 60

  worker:
    <<: *app
    command: [node, worker.js]
    scale: 2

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
  exclude: [migrate]
  may_exit: [worker]
  lease: 5s
  recovery_bound: 20s
