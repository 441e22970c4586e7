# A payment service: two API servers store payments in PostgreSQL, and two relays send them to a payment provider.
x-app: &app
  build:
    context: app
    args: { BASE: "${IMAGE_PREFIX:-}python:3.15-slim" }
  restart: unless-stopped
  environment:
    DATABASE_URL: postgresql://app:example@db/app
    # In a test, Minos plays the provider.
    PROVIDER_URL: ${MINOS_SERVICE_URL:-https://provider.example}
    BUG: ${BUG:-none}
  depends_on:
    db: { condition: service_healthy }

x-api: &api
  <<: *app
  command: [python, api.py]
  healthcheck:
    test: ["CMD", "python", "-S", "-c", "import socket; socket.create_connection(('127.0.0.1', 8000))"]
    interval: 2s
    retries: 30

services:
  api-1: { <<: *api, ports: ["127.0.0.1:8001:8000"] }
  api-2: { <<: *api, ports: ["127.0.0.1:8002:8000"] }
  relay-1: { <<: *app, command: [python, relay.py] }
  relay-2: { <<: *app, command: [python, relay.py] }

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

volumes:
  db:

x-minos:
  serve: [api-1, api-2]
  recovery_bound: 15s # how long the application may take to catch up after a fault
