# A Valkey cluster of three primaries, each with a replica.
x-node: &node
  image: ${IMAGE_PREFIX:-}valkey/valkey:9.1.0
  restart: unless-stopped
  command: >
    valkey-server --cluster-enabled yes --cluster-node-timeout 500
    --cluster-replica-no-failover ${NO_FAILOVER:-yes} --cluster-require-full-coverage no
    --appendonly yes --appendfsync always --repl-diskless-sync-delay 0
  healthcheck:
    test: ["CMD", "valkey-cli", "ping"]
    interval: 2s
    retries: 30

services:
  valkey-1: { <<: *node, volumes: ["valkey-1:/data"], ports: ["127.0.0.1:6379:6379"] }
  valkey-2: { <<: *node, volumes: ["valkey-2:/data"] }
  valkey-3: { <<: *node, volumes: ["valkey-3:/data"] }
  valkey-4: { <<: *node, volumes: ["valkey-4:/data"] }
  valkey-5: { <<: *node, volumes: ["valkey-5:/data"] }
  valkey-6: { <<: *node, volumes: ["valkey-6:/data"] }

  create-cluster:
    image: ${IMAGE_PREFIX:-}valkey/valkey:9.1.0
    command:
      - sh
      - -c
      - >
        valkey-cli -h valkey-1 cluster info | grep -q cluster_slots_assigned:16384 ||
        valkey-cli --cluster create --cluster-replicas 1 --cluster-yes
        valkey-1:6379 valkey-2:6379 valkey-3:6379 valkey-4:6379 valkey-5:6379 valkey-6:6379
    depends_on:
      valkey-1: { condition: service_healthy }
      valkey-2: { condition: service_healthy }
      valkey-3: { condition: service_healthy }
      valkey-4: { condition: service_healthy }
      valkey-5: { condition: service_healthy }
      valkey-6: { condition: service_healthy }

volumes:
  valkey-1:
  valkey-2:
  valkey-3:
  valkey-4:
  valkey-5:
  valkey-6:

x-minos:
  exclude: [create-cluster]
  election_timeout: 1s
