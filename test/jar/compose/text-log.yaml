# The node writes a pid file and its text log to its volume, wherever its data is.
services:
  db:
    image: minos.local/jar
    command: ["/bin/sh", "-c", "echo $$$$ >/data/pid; exec /bin/plain ${FOLDER:-/data} :7001 2>>/data/output"]
    volumes: [data:/data]
volumes: { data }
x-minos: { claims_durability: true, election_timeout: 300ms, recovery_bound: 5s, boot_timeout: 10s }
