x-python: &python
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  init: true
  working_dir: /app
  volumes: ["./app:/app:ro"]
  environment: { PYTHONPATH: /app/packages }

services:
  shop:
    <<: *python
    command: python outbox.py
    volumes: ["./app:/app:ro", "data:/data"]
    environment: { PYTHONPATH: /app/packages, SENDERS: "${SENDERS:-smtp}" }
    expose: [8000]
    healthcheck: { test: [CMD, python, -S, -c, "import socket; socket.create_connection(('127.0.0.1', 8000))"] }
  moto:
    <<: *python
    command: python -m moto.server --host 0.0.0.0
  mail:
    <<: *python
    command: python -u -m aiosmtpd --nosetuid --listen 0.0.0.0:1025

volumes: { data: {} }

x-minos:
  outside: [moto, mail, "http://stripe.example", "http://slack.example"]
  recovery_bound: 20s
  boot_timeout: 2m
