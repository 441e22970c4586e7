# The server in which each library keeps its jobs. Each server writes a change to its disk before it answers.
services:
  huey: &valkey
    image: ${IMAGE_PREFIX:-}valkey/valkey:9.1.0
    restart: unless-stopped
    command: valkey-server --appendonly yes --appendfsync always
    volumes: ["/data"]
    healthcheck:
      test: ["CMD", "valkey-cli", "ping"]
      interval: 1s
      retries: 60

  celery: *valkey

  dramatiq: *valkey

  procrastinate: &postgres
    image: ${IMAGE_PREFIX:-}postgres:15
    restart: unless-stopped
    # PostgreSQL refuses to start if a kill has left its lock file empty. No other server can hold this container's volume.
    command: [sh, -c, 'rm -f "$$PGDATA/postmaster.pid"; exec docker-entrypoint.sh postgres']
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: example }
    volumes: ["/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "app"]
      interval: 1s
      retries: 60

  pgqueuer: *postgres
