# A forge: Gitea stores an issue in PostgreSQL, queues its webhook in Valkey, and delivers that to WireMock.
services:
  gitea:
    image: minos.local/real/gitea:1.25.5
    restart: unless-stopped
    # Gitea adds the secrets that it generates to its settings, so it gets a copy of them.
    command: [sh, -c, "cp -n /etc/app.ini /data; exec gitea --config /data/app.ini web"]
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["./app.ini:/etc/app.ini:ro", "gitea:/data"]
    depends_on:
      db: { condition: service_healthy }
      valkey: { condition: service_started }
      wiremock: { condition: service_healthy }
    healthcheck:
      test: ["CMD", "curl", "--fail", "--silent", "http://127.0.0.1:3000/api/v1/version"]
      interval: 2s
      retries: 60

  seed:
    image: minos.local/real/gitea:1.25.5
    command: [sh, /seed.sh]
    volumes: ["./seed.sh:/seed.sh:ro", "gitea:/data"]
    depends_on:
      gitea: { condition: service_healthy }

  db:
    extends: { file: ../services.yaml, service: db }

  valkey:
    image: ${IMAGE_PREFIX:-}valkey/valkey:9.1.0
    restart: unless-stopped
    command: valkey-server --appendonly yes --appendfsync always
    volumes: ["/data"]

  wiremock:
    image: minos.local/real/wiremock:3.13.3
    volumes: ["./mappings:/home/wiremock/mappings:ro"]
    healthcheck:
      test: ["CMD", "curl", "--fail", "--silent", "http://127.0.0.1:8080/__admin/health"]
      interval: 2s
      retries: 60

volumes:
  gitea:
