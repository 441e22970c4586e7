# A web server that enqueues jobs, two workers that run them, and the server that holds the queue. README.md says how to
# install the libraries.
x-app: &app
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  init: true
  restart: unless-stopped
  working_dir: /app
  volumes: ["./app:/app:ro"]
  environment:
    PYTHONPATH: /app:/app/packages
    PYTHONUNBUFFERED: "1"
    QUEUE: ${QUEUE:-huey}
    PROMISE: ${PROMISE:-at-least-once}
    ACKS_LATE: ${ACKS_LATE:-no}

x-worker: &worker
  <<: *app
  command: [python, main.py, worker]
  # The web server creates the tables of the queue.
  depends_on:
    api: { condition: service_healthy }

services:
  api:
    <<: *app
    command: [python, main.py, api]
    depends_on:
      queue: { condition: service_healthy }
    healthcheck:
      test: ["CMD", "python", "-S", "-c", "import socket; socket.create_connection(('127.0.0.1', 8000))"]
      interval: 1s
      retries: 60
  worker-1: *worker
  worker-2: *worker

  queue:
    extends: { file: servers.yaml, service: "${QUEUE:-huey}" }

x-minos:
  serve: [api]
  may_exit: [api, worker-1, worker-2]
  lease: 3s
  # After its connections have broken, a worker of Procrastinate may wait 30 s for its pool.
  recovery_bound: 45s
