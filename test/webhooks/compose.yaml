# A shop that takes the webhooks of its payment provider. FLAWS names the flaws to plant (app/shop.py).
x-app: &app
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  restart: unless-stopped
  volumes: ["./app:/app:ro"]
  environment:
    DATABASE_URL: postgresql://app:example@db/app
    PROVIDER_URL: ${MINOS_SERVICE_URL:-https://provider.example}
    FLAWS: ${FLAWS:-none}
  depends_on:
    db: { condition: service_healthy }

services:
  api: { <<: *app, command: [python, /app/shop.py, api] }
  worker: { <<: *app, command: [python, /app/shop.py, worker] }
  db:
    image: ${IMAGE_PREFIX:-}postgres:15
    restart: unless-stopped
    # PostgreSQL refuses to start if a kill has left its lock file empty.
    command: [sh, -c, 'rm -f "$$PGDATA/postmaster.pid"; exec docker-entrypoint.sh postgres']
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: example }
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "app"]
      interval: 1s
      retries: 60

x-minos:
  serve: [api]
  recovery_bound: 15s
