# A ledger on lib/pq. Build it first: CGO_ENABLED=0 go build -o ledger .
services:
  api:
    image: ${NODE_IMAGE:-node:26-slim}
    init: true
    command: ["/applications/lib-pq/ledger"]
    volumes: ["..:/applications:ro"]
    environment:
      DATABASE_URL: postgresql://app:example@db/app?sslmode=disable
      REMEDY: ${REMEDY:-off}
    expose: [8000]
    healthcheck:
      test: ["CMD", "node", "-e", "net.connect(8000, '127.0.0.1', () => process.exit())"]
      interval: 1s
      retries: 30
    depends_on: { db: { condition: service_healthy } }
  db:
    extends: { file: ../database.yaml, service: db }
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro"]
