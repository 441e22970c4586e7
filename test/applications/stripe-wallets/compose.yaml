# Customers top up a prepaid wallet. The charger bills their saved card, Stripe's webhook credits the wallet, and the mailer sends a receipt.
x-app: &app
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  working_dir: /app
  volumes: ["./app:/app:ro"]
  restart: unless-stopped

x-environment: &environment
  PYTHONPATH: /app/packages
  PYTHONUNBUFFERED: "1"
  DATABASE_URL: postgresql://postgres:wallets@db/postgres
  FLAWS: ${FLAWS:-none}

services:
  api:
    <<: *app
    command: [python3, api.py]
    environment:
      <<: *environment
      STRIPE_WEBHOOK_SECRET: whsec_made_up
    ports: ["127.0.0.1:8000:8000"]
    depends_on:
      db: { condition: service_healthy }
    healthcheck:
      test: [CMD, python3, -c, "import socket; socket.create_connection(('127.0.0.1', 8000), 2)"]
      interval: 2s
      retries: 30

  charger:
    <<: *app
    command: [python3, charger.py]
    environment:
      <<: *environment
      STRIPE_SECRET_KEY: sk_test_made_up
    depends_on:
      api: { condition: service_healthy }

  mailer:
    <<: *app
    command: [python3, mailer.py]
    environment:
      <<: *environment
      SMTP_HOST: smtp.mail.example
      SMTP_PORT: "587"
      SMTP_USER: wallets
      SMTP_PASSWORD: made-up
    depends_on:
      api: { condition: service_healthy }

  db:
    image: ${IMAGE_PREFIX:-}postgres:15
    restart: unless-stopped
    environment:
      POSTGRES_PASSWORD: wallets
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]
      interval: 2s
      retries: 30

volumes:
  data:
