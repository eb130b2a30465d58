# Makes the cluster of docker-compose.yml a standby: see docs/getting-started/containers.md.
# It uses the admin socket of n1, so it needs a user and certificates only for the source.
services:
  n1:
    volumes: ["admin:/run/quorumd"]
  standby:
    image: quorumd
    pull_policy: never
    restart: unless-stopped
    depends_on: [n1]
    # It stays after a promotion, and if a person must decide (71). Otherwise Docker would start it again and again.
    entrypoint: [sh, -c, 'quorumd standby run "$$@"; case $$? in 0 | 64 | 71) exec sleep infinity ;; *) exit 1 ;; esac', sh]
    command: --from "${STANDBY_FROM:?name the client URLs of the source}" ${STANDBY_OPTIONS:-}
    init: true
    environment: [STANDBY_FROM_PASSWORD]
    healthcheck: {disable: true}
    volumes: ["admin:/run/quorumd", "${STANDBY_FILES:-source}:/source:ro"]

volumes:
  admin:
  source:
