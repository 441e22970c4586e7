# Turns compose.yaml into an application that keeps orders in a database, and whose jobs carry only the number of an order.
x-app: &app
  working_dir: /app/orders
  environment:
    FLAWS: ${FLAWS:-none}

services:
  api:
    <<: *app
    depends_on:
      db: { condition: service_healthy }
  worker-1: *app
  worker-2: *app

  db:
    extends: { file: servers.yaml, service: procrastinate }
