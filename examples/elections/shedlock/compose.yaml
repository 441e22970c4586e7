# The database in which ShedLock keeps its locks.
services:
  db:
    image: ${IMAGE_PREFIX:-}postgres:15
    restart: unless-stopped
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: example }
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "app"]
      interval: 1s
      retries: 60

volumes:
  db:
