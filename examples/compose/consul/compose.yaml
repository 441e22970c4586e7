# Three Consul servers. They find each other by name, and then gossip over UDP with their IP addresses.
x-server: &server
  image: ${IMAGE_PREFIX:-}consul:1.7.3
  restart: unless-stopped
  command: >
    agent -server -bootstrap-expect=3 -ui -client=0.0.0.0
    -retry-join=consul-1 -retry-join=consul-2 -retry-join=consul-3 -retry-interval=1s
  environment:
    CONSUL_LOCAL_CONFIG: '{"disable_update_check": true, "performance": {"raft_multiplier": 1}}'
  healthcheck:
    test: wget -qO- http://127.0.0.1:8500/v1/status/leader | grep -q 8300
    interval: 1s
    retries: 60

services:
  consul-1:
    <<: *server
    hostname: consul-1
    ports: ["127.0.0.1:8500:8500", "127.0.0.1:8600:8600/udp"]
    volumes: ["consul-1:/consul/data"]
  consul-2:
    <<: *server
    hostname: consul-2
    volumes: ["consul-2:/consul/data"]
  consul-3:
    <<: *server
    hostname: consul-3
    volumes: ["consul-3:/consul/data"]

volumes:
  consul-1:
  consul-2:
  consul-3:

x-minos:
  election_timeout: 2s
