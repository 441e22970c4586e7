# A payment service with two API servers, two relays of an outbox, and one database. app/app.py describes it.
x-app: &app
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  restart: unless-stopped
  volumes: ["./app:/app:ro"]
  environment:
    DATABASE_URL: postgresql://app:example@db/app
  depends_on: { db: { condition: service_healthy } }
x-listens: &listens
  test: ["CMD-SHELL", "netstat -ltn | grep -q :8000"]
  interval: 2s
  retries: 30
services:
  api-1: { <<: *app, command: python /app/app.py api, expose: [8000], healthcheck: *listens }
  api-2: { <<: *app, command: python /app/app.py api, expose: [8000], healthcheck: *listens }
  relay: { <<: *app, command: python /app/app.py relay, deploy: { replicas: 2 } }
  provider: # stands for the payment provider
    image: ${IMAGE_PREFIX:-}python:3.15-slim
    volumes: ["./app:/app:ro"]
    command: python /app/app.py provider
    healthcheck: *listens
  db:
    image: ${IMAGE_PREFIX:-}postgres:15
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: example }
    volumes: ["db:/var/lib/postgresql/data", "./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "app"]
      interval: 1s
      retries: 60
volumes: { db: {} }

x-minos: { serve: [api-1, api-2], nodes: [relay, db], exclude: [provider] }
