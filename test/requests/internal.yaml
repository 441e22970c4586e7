# Both services are only in an internal network, and the worker keeps trying to reach a mock on the network's gateway.
services:
  worker:
    command: ["node", "--import", "/app/dial-gateway.mjs", "/app/worker.mjs"]
    environment: { MOCK_PORT: "${MOCK_PORT}" }

networks:
  default: { internal: true }
