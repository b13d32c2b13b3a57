# A replicated cluster of three nodes on one machine, for evaluation and testing:
#
#   export DUVA_PASSWORD=secret
#   docker compose -f .deploy/compose.yaml up --build --detach
#   until redis-cli -a secret SET greeting hello | grep OK; do sleep 1; done
#
# Connect any Redis client to port 6379, 6380 or 6381: every node holds all keys and behaves like a single Redis server.
# The web console is at http://127.0.0.1:9121, and on ports 9122 and 9123. The cluster stays available with one
# container down. In production, run the nodes on separate machines: see kubernetes.yaml and duva.service.
x-settings: &settings
  DUVA_REQUIREPASS: ${DUVA_PASSWORD:?choose a password}
  DUVA_REPLICATED: "yes"
  DUVA_JOIN: duva1:6379,duva2:6379,duva3:6379
  DUVA_HTTP_PORT: "9121"
  DUVA_HTTP_BIND: "*"

x-node: &node
  image: duva
  build:
    context: ..
    dockerfile: .deploy/Dockerfile
  restart: unless-stopped
  stop_grace_period: 30s

services:
  duva1:
    <<: *node
    environment: {<<: *settings, DUVA_CLUSTER_ANNOUNCE_IP: duva1}
    ports: ["127.0.0.1:6379:6379", "127.0.0.1:9121:9121"]
    volumes: ["duva1:/data"]
  duva2:
    <<: *node
    environment: {<<: *settings, DUVA_CLUSTER_ANNOUNCE_IP: duva2}
    ports: ["127.0.0.1:6380:6379", "127.0.0.1:9122:9121"]
    volumes: ["duva2:/data"]
  duva3:
    <<: *node
    environment: {<<: *settings, DUVA_CLUSTER_ANNOUNCE_IP: duva3}
    ports: ["127.0.0.1:6381:6379", "127.0.0.1:9123:9121"]
    volumes: ["duva3:/data"]

volumes:
  duva1:
  duva2:
  duva3:
