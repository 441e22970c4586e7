services:
  api:
    image: ${IMAGE_PREFIX:-}python:3.15-slim
    command: python3 /app.py
    environment: { STYLE: "${STYLE:-plain}", PROVIDER_URL: "${MINOS_SERVICE_URL:-https://provider.example}" }
    volumes: ["./app.py:/app.py:ro", "data:/data"]
    expose: [8000]
volumes: { data: {} }
