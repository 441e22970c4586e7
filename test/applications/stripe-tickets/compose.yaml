# A ticket shop. Its API takes orders, a worker charges them at Stripe, and Stripe's webhook lets the API issue the ticket.
x-app: &app
  image: ${IMAGE_PREFIX:-}node:26-slim
  init: true
  restart: unless-stopped
  working_dir: /app
  volumes: ["./app:/app:ro"]
  environment:
    DATABASE_URL: postgresql://app:example@db/app
    STRIPE_SECRET_KEY: sk_test_made_up
    STRIPE_WEBHOOK_SECRET: whsec_made_up
    FLAWS: ${FLAWS:-none}
  depends_on:
    db: { condition: service_healthy }

services:
  api:
    <<: *app
    command: [node, api.js]
    ports: ["8000:8000"]
    healthcheck:
      # The table of sockets shows that port 8000 listens, at less cost than a start of Node.js.
      test: ["CMD-SHELL", "grep -q ':1F40 0*:0000 0A' /proc/net/tcp"]
      interval: 1s
      retries: 60

  worker:
    <<: *app
    command: [node, worker.js]

  db:
    image: ${IMAGE_PREFIX:-}postgres:15
    restart: unless-stopped
    # PostgreSQL refuses to start if a kill has left its lock file empty. No other server can hold this container's volume.
    command: [sh, -c, 'rm -f "$$PGDATA/postmaster.pid"; exec docker-entrypoint.sh postgres']
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: example }
    volumes: ["/var/lib/postgresql/data", "./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "app"]
      interval: 1s
      retries: 60
