# Adds TLS to docker-compose.yml: see docs/getting-started/containers.md.
x-environment: &environment
  QUORUMD_CLUSTER_AUTO_JOIN: "${QUORUMD_CLUSTER_AUTO_JOIN:-false}"
  QUORUMD_TLS_MEMBER_NAMES: "${QUORUMD_TLS_MEMBER_NAMES:-}"
  QUORUMD_TLS_CA: /tls/ca.crt
  QUORUMD_TLS_CERT: /tls/member.crt
  QUORUMD_TLS_KEY: /tls/member.key
  QUORUMD_TLS_CLIENTS: required
  QUORUMD_TLS_MEMBERS: required

services:
  # Makes the CA and the certificates, or renews the certificates, and ends. No member gets the CA's key.
  certificates:
    image: quorumd
    pull_policy: never
    user: root
    working_dir: /ca
    healthcheck: {disable: true}
    volumes: ["ca:/ca", "tls-n1:/n1", "tls-n2:/n2", "tls-n3:/n3"]
    entrypoint: ["sh", "-ec"]
    command:
      - |
        [ -e ca.key ] || quorumd cert ca
        for n in n1 n2 n3; do
          if [ -e $$n.key ]; then quorumd cert renew $$n; else quorumd cert issue $$n --host 127.0.0.1 --host localhost; fi
          install -o quorumd -m 600 $$n.key /$$n/member.key
          install -m 644 $$n.crt /$$n/member.crt
          install -m 644 ca.crt /$$n/ca.crt
        done
  n1:
    environment: *environment
    volumes: ["tls-n1:/tls:ro"]
    depends_on: [certificates]
  n2:
    environment: *environment
    volumes: ["tls-n2:/tls:ro"]
  n3:
    environment: *environment
    volumes: ["tls-n3:/tls:ro"]

volumes:
  ca:
  tls-n1:
  tls-n2:
  tls-n3:
