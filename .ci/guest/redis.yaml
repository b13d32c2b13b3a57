# Services as people write them for Redis. Only their image changes.
services:
  bound:
    image: $IMAGE
    command: redis-server --appendonly yes
    volumes: ["./data:/data"]
    ports: ["127.0.0.1:7001:6379"]
    stop_grace_period: 2m
    healthcheck: {test: [CMD, redis-cli, ping], interval: 20s}
  named:
    image: $IMAGE
    command: redis-server --requirepass secret --save 60 1
    volumes: ["data:/data"]
    ports: ["127.0.0.1:7002:6379"]
    stop_grace_period: 2m
    healthcheck: {test: [CMD, redis-cli, -a, secret, --raw, incr, ping], interval: 20s}
volumes:
  data:
