services:
  db:
    image: minos.local/jar
    command: ["/bin/${VARIANT:-plain}", "${FOLDER:-/data}", ":7001"]
    volumes: [data:/data]
volumes: { data }
x-minos: { claims_durability: true, election_timeout: 300ms, recovery_bound: 5s, boot_timeout: 10s }
