# Three members on one machine: docker compose up -d --build, then docker compose exec n1 quorumd status
# docs/getting-started/containers.md has recipes for TLS, a fourth member, a replaced volume and backups.
x-member: &member
  image: quorumd
  restart: unless-stopped
  stop_grace_period: 15s
  healthcheck:
    test: ["CMD", "quorumd", "health"]
    interval: 5s
    timeout: 5s
    start_period: 30s
    retries: 3

# These override the image's file. Each member adds its name, and the address at which the host reaches it.
x-environment: &environment
  QUORUMD_CLUSTER_NAME: compose
  QUORUMD_CLUSTER_MEMBERS: n1=n1:2380,n2=n2:2380,n3=n3:2380
  QUORUMD_LISTEN_PEER: 0.0.0.0:2380
  QUORUMD_LISTEN_CLIENT: 0.0.0.0:2379

services:
  n1:
    <<: *member
    build: . # once: the others take the image
    hostname: n1
    environment: {<<: *environment, QUORUMD_NODE_NAME: n1, QUORUMD_ADVERTISE_CLIENT: "127.0.0.1:12379"}
    ports: ["127.0.0.1:12379:2379"]
    volumes: ["n1:/var/lib/quorumd"]
  n2:
    <<: *member
    pull_policy: never
    depends_on: [n1]
    hostname: n2
    environment: {<<: *environment, QUORUMD_NODE_NAME: n2, QUORUMD_ADVERTISE_CLIENT: "127.0.0.1:22379"}
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["n2:/var/lib/quorumd"]
  n3:
    <<: *member
    pull_policy: never
    depends_on: [n1]
    hostname: n3
    environment: {<<: *environment, QUORUMD_NODE_NAME: n3, QUORUMD_ADVERTISE_CLIENT: "127.0.0.1:32379"}
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["n3:/var/lib/quorumd"]

volumes:
  n1:
  n2:
  n3:
