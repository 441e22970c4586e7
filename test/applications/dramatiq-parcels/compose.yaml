# A warehouse ships parcels, and keeps all its state in Valkey. Two workers of Dramatiq buy each label, and then notify the recipient.
x-app: &app
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  init: true
  restart: unless-stopped
  working_dir: /app
  volumes: ["./app:/app:ro"]
  environment:
    PYTHONPATH: /app/packages
    PYTHONUNBUFFERED: "1"
    VALKEY_HOST: valkey
    CARRIER_URL: ${MINOS_SERVICE_URL:-https://carrier.example}
    MESSAGING_URL: ${MINOS_SERVICE_URL:-https://messaging.example}
    FLAWS: ${FLAWS:-none}
    dramatiq_restart_delay: "500"
  depends_on:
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

  scheduler:
    <<: *app
    command: [python, scheduler.py]

  valkey:
    image: ${IMAGE_PREFIX:-}valkey/valkey:9.1.0
    restart: unless-stopped
    command: valkey-server --appendonly yes --appendfsync always
    volumes: ["/data"]
    healthcheck:
      test: ["CMD", "valkey-cli", "ping"]
      interval: 1s
      retries: 60

x-minos:
  serve: [api]
  nodes: [api, worker, scheduler, valkey]
  may_exit: [worker]
  lease: 5s
  recovery_bound: 20s
