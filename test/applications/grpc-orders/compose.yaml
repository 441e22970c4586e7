# A shop in Go. The service orders calls billing over gRPC, and billing calls Stripe. Both reach PostgreSQL through PgBouncer.
x-app: &app
  image: ${IMAGE_PREFIX:-}alpine:3.23
  init: true
  restart: unless-stopped
  volumes: ["./app/bin:/app:ro"]
  networks: [default, data]

x-settings: &settings
  DATABASE_URL: postgres://app@pgbouncer:6432/app?sslmode=disable&default_query_exec_mode=exec
  FLAWS: ${FLAWS:-none}

services:
  orders:
    <<: *app
    command: [/app/orders]
    ports: ["8000"]
    environment: { <<: *settings, BILLING_ADDRESS: "billing:50051" }
    depends_on:
      billing: { condition: service_healthy }
      pgbouncer: { condition: service_healthy }
    healthcheck: { test: [CMD-SHELL, "netstat -ltn | grep -q :8000"], interval: 1s, retries: 60 }

  billing:
    <<: *app
    command: [/app/billing]
    environment: { <<: *settings, STRIPE_SECRET_KEY: sk_test_made_up }
    depends_on:
      pgbouncer: { condition: service_healthy }
    healthcheck: { test: [CMD-SHELL, "netstat -ltn | grep -q :50051"], interval: 1s, retries: 60 }

  pgbouncer:
    image: ${IMAGE_PREFIX:-}edoburu/pgbouncer:1.18.0
    restart: unless-stopped
    volumes: ["./pgbouncer.ini:/etc/pgbouncer/pgbouncer.ini:ro"]
    networks: [data]
    depends_on:
      db: { condition: service_healthy }
    healthcheck: { test: [CMD-SHELL, "netstat -ltn | grep -q :6432"], interval: 1s, retries: 60 }

  db:
    image: ${IMAGE_PREFIX:-}postgres:15
    restart: unless-stopped
    # PostgreSQL refuses to start if a kill has left its lock file empty. No other server can hold this container's volume.
    command: [sh, -c, 'rm -f "$$PGDATA/postmaster.pid"; exec docker-entrypoint.sh postgres']
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: example }
    volumes: ["/var/lib/postgresql/data", "./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
    networks: [data]
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "app"]
      interval: 1s
      retries: 60

networks:
  data: { internal: true }
