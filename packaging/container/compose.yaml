# Three nodes. Text clients of this machine reach them at 127.0.0.1:9091 to 9093, other services at walrus-0:9091,
# and those with a Kafka client at walrus-0:9092. The console is at http://127.0.0.1:9190/.
name: walrus

x-node: &node
  image: walrus:0.5.0-dev
  read_only: true
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 30s
  environment:
    WALRUS_JOIN: walrus-0:6000,walrus-1:6000,walrus-2:6000
    WALRUS_HTTP_API: full  # records and changes without a login: publish port 9190 on 127.0.0.1 only
  healthcheck:
    test: [CMD, walrus-health]
    interval: 10s

services:
  walrus-0:
    <<: *node
    hostname: walrus-0
    ports: ["127.0.0.1:9091:9091", "127.0.0.1:9190:9190"]
    volumes: ["data-0:/var/lib/walrus"]
  walrus-1:
    <<: *node
    hostname: walrus-1
    ports: ["127.0.0.1:9092:9091", "127.0.0.1:9191:9190"]
    volumes: ["data-1:/var/lib/walrus"]
  walrus-2:
    <<: *node
    hostname: walrus-2
    ports: ["127.0.0.1:9093:9091", "127.0.0.1:9192:9190"]
    volumes: ["data-2:/var/lib/walrus"]

volumes:
  data-0:
  data-1:
  data-2:
