# A shell loop in the container starts the server again, as supervisord, s6 or pm2 would.
services:
  db:
    image: minos.local/jar
    command: ["/bin/sh", "-c", "while true; do /bin/${VARIANT:-panics} /data :7001; done"]
    volumes: [data:/data]
    stop_grace_period: 1s
volumes: { data }
x-minos: { claims_durability: true, election_timeout: 300ms, recovery_bound: 5s, boot_timeout: 10s }
