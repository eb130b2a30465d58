# Lets a member of docker-compose.yml join with an empty volume: see docs/getting-started/containers.md.
services:
  n1:
    environment: {QUORUMD_CLUSTER_JOIN: "n2:2379"}
  n2:
    environment: {QUORUMD_CLUSTER_JOIN: "n3:2379"}
  n3:
    environment: {QUORUMD_CLUSTER_JOIN: "n1:2379"}
