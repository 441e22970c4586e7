# Three Garage nodes, each with a copy of every object. Two jobs do what Garage's guide asks of an operator.
x-node: &node
  image: ${IMAGE_PREFIX:-}dxflrs/garage:v2.2.0
  restart: unless-stopped
  environment: { GARAGE_CONFIG_FILE: /config/garage.toml }
  depends_on:
    configure: { condition: service_completed_successfully }

x-job: &job
  image: ${IMAGE_PREFIX:-}python:3.15-slim
  volumes: ["./set-up.py:/set-up.py:ro", "config:/config"]

services:
  garage-1: { <<: *node, volumes: ["garage-1:/var/lib/garage", "config:/config:ro"], ports: ["127.0.0.1:3900:3900"] }
  garage-2: { <<: *node, volumes: ["garage-2:/var/lib/garage", "config:/config:ro"] }
  garage-3: { <<: *node, volumes: ["garage-3:/var/lib/garage", "config:/config:ro"] }

  configure:
    <<: *job
    command: python /set-up.py configure ${CONSISTENCY_MODE:-consistent}
  join:
    <<: *job
    command: python /set-up.py join garage-1 garage-2 garage-3
    depends_on: [garage-1, garage-2, garage-3]

volumes:
  config:
  garage-1:
  garage-2:
  garage-3:

x-minos:
  exclude: [join]
  consistency: regular
  # A node dials a peer that it has lost only every 30 s.
  recovery_bound: 45s
