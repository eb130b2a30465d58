# Adds a fourth member to docker-compose.yml: see docs/getting-started/containers.md.
services:
  n4:
    image: quorumd
    pull_policy: never
    restart: unless-stopped
    stop_grace_period: 15s
    hostname: n4
    environment:
      QUORUMD_NODE_NAME: n4
      QUORUMD_CLUSTER_JOIN: n1:2379
      QUORUMD_LISTEN_PEER: 0.0.0.0:2380
      QUORUMD_ADVERTISE_PEER: n4:2380
      QUORUMD_ADVERTISE_CLIENT: 127.0.0.1:12389
    ports: ["127.0.0.1:12389:2379"]
    volumes: ["n4:/var/lib/quorumd"]

volumes:
  n4:
