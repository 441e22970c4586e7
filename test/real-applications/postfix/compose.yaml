# A mail forwarder: Postfix accepts a mail, looks up its alias in PostgreSQL, and passes it on to a relay host.
services:
  postfix:
    image: minos.local/real/postfix:3.7
    restart: unless-stopped
    # A daemon in a chroot cannot resolve the names of the other services.
    command: [sh, -c, 'cp /config/*.cf /etc/postfix && postconf -F "*/*/chroot=n" && exec postfix start-fg']
    ports: ["127.0.0.1:2525:25"]
    volumes: ["./config:/config:ro", "spool:/var/spool/postfix"]
    depends_on:
      db: { condition: service_healthy }
      mailpit: { condition: service_started }
    healthcheck:
      test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/25"]
      interval: 2s
      retries: 30

  db:
    extends: { file: ../services.yaml, service: db }
    volumes: ["./aliases.sql:/docker-entrypoint-initdb.d/aliases.sql:ro"]

  mailpit:
    extends: { file: ../services.yaml, service: mailpit }

volumes:
  spool:
