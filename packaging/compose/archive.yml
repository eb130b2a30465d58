# Adds an archiver to docker-compose.yml: see docs/operating/archive.md.
# It uses the admin socket of n1, so it needs no user and no certificate.
services:
  n1:
    volumes: ["admin:/run/quorumd"]
  archive:
    image: quorumd
    pull_policy: never
    restart: unless-stopped
    depends_on: [n1]
    command: archive run --to "${ARCHIVE_TO:-/var/lib/quorumd}" ${ARCHIVE_OPTIONS:-}
    environment: [AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_REGION, AWS_ENDPOINT_URL]
    healthcheck: {disable: true}
    volumes: ["admin:/run/quorumd", "archive:/var/lib/quorumd"]

volumes:
  admin:
  archive:
