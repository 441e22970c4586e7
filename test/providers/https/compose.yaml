# Jobs in three languages call their providers over TLS. The mailer begins when all of them have succeeded.
x-job: &job
  image: minos.local/stand-in/python:3.15-slim
  working_dir: /app
  volumes: [".:/app:ro"]

services:
  python:
    <<: *job
    command: [python, callers.py]
    environment: { PYTHONPATH: /app/packages }
  go:
    build: .
  java:
    <<: *job
    command: [/app/jre/bin/java, Caller]
  mailer:
    image: ${NODE_IMAGE}
    command: [node, /app/server.mjs]
    environment: { HOST: 0.0.0.0, PORT: 8000 }
    volumes: ["${MAILER}:/app:ro"]
    depends_on:
      python: { condition: service_completed_successfully }
      go: { condition: service_completed_successfully }
      java: { condition: service_completed_successfully }

x-minos:
  nodes: [mailer]
  serve: [mailer]
  boot_timeout: 5m
  outside:
    - https://api.stripe.com
    - https://slack.com
    - https://sns.us-east-1.amazonaws.com
    - https://api.pay.example
    - smtp://smtp.mail.example:587
    - smtps://smtp.mail.example
