# The migration fails at each boot, and quotes its made-up secrets: a passphrase with spaces, and a token in Base64.
services:
  migrate:
    image: ${PYTHON_IMAGE:-python:3.15-slim}
    command: [python3, -B, /deploy/migrate.py]
    volumes: ["./deploy:/deploy:ro"]
  app:
    image: ${PYTHON_IMAGE:-python:3.15-slim}
    command: [python3, -m, http.server, "7001"]
    expose: [7001]
    depends_on: { migrate: { condition: service_completed_successfully } }
x-minos: { serve: [app], nodes: [app], exclude: [migrate] }
