services:
  api:
    image: ${IMAGE_PREFIX:-}python:3.11-slim
    command: python3 /app.py
    environment: { STYLE: "${STYLE:-plain}", PROVIDER_URL: "${MINOS_SERVICE_URL:-https://provider.example}" }
    volumes: ["./app.py:/app.py:ro", "data:/data"]
    expose: [8000]
    healthcheck:
      { test: [CMD, python3, -S, -c, "import socket; socket.create_connection(('127.0.0.1', 8000))"], interval: 1s }
volumes: { data: {} }
