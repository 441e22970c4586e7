# VARIANT names the program. `buildPythonImage` in small-stores.ts builds the image, and any other with python3 will do.
services:
  db:
    image: ${PYTHON_IMAGE:-minos.local/python}
    command: [python3, -B, "/app/${VARIANT:-store}.py", /data, ":7001"]
    expose: [7001]
    volumes: ["data:/data", ".:/app:ro"]
    stop_grace_period: 1s
volumes: { data }
x-minos: { claims_durability: true, election_timeout: 300ms, recovery_bound: 6s, boot_timeout: 15s }
