# A mailing list: Mailman accepts a post by LMTP, looks up the list in PostgreSQL, and sends the post to its one member.
services:
  mailman:
    image: minos.local/real/mailman:3.3.10
    init: true
    restart: unless-stopped
    command: [sh, /start.sh]
    environment:
      UNSHUNT: ${UNSHUNT:-yes}
    ports: ["127.0.0.1:8024:8024"]
    volumes: ["./mailman.cfg:/etc/mailman.cfg:ro", "./start.sh:/start.sh:ro", "mailman:/var/lib/mailman"]
    tmpfs: [/run]
    depends_on:
      db: { condition: service_healthy }
      mailpit: { condition: service_started }
    healthcheck:
      test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/8024"]
      interval: 2s
      retries: 60

  db:
    extends: { file: ../services.yaml, service: db }

  mailpit:
    extends: { file: ../services.yaml, service: mailpit }

volumes:
  mailman:
