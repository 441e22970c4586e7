# Two application servers that keep their data in one PostgreSQL.
x-app: &app
  build:
    context: app
    args: { BASE: "${IMAGE_PREFIX:-}python:3.15-slim" }
  restart: unless-stopped
  environment:
    DATABASE_URL: postgresql://app:example@db/app
    CACHE_SECONDS: ${CACHE_SECONDS:-0}
  depends_on:
    db: { condition: service_healthy }
  healthcheck:
    test: ["CMD", "python", "-c", "import socket; socket.create_connection(('127.0.0.1', 8000))"]
    interval: 2s
    retries: 30

services:
  app-1: { <<: *app, ports: ["127.0.0.1:8001:8000"] }
  app-2: { <<: *app, ports: ["127.0.0.1:8002:8000"] }

  db:
    image: ${IMAGE_PREFIX:-}postgres:15
    restart: unless-stopped
    # PostgreSQL refuses to start if a kill has left its lock file empty. No other server can hold this container's volume.
    command: [sh, -c, 'rm -f "$$PGDATA/postmaster.pid"; exec docker-entrypoint.sh postgres']
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: example }
    volumes:
      - db:/var/lib/postgresql/data
      - ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "app"]
      interval: 1s
      retries: 60

  # Only tests start this service.
  tests:
    profiles: [tests]
    image: ${IMAGE_PREFIX:-}python:3.15-slim
    working_dir: /tests
    volumes: ["./client.py:/tests/client.py:ro"]

volumes:
  db:

x-minos:
  serve: [app-1, app-2]
  client: tests
