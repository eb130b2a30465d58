# docs/getting-started/helm.md shows how to use these values.
image:
  repository: quorumd
  tag: "" # default: the chart's version
  pullSecrets: []

replicas: 3
# New replicas join, and a member with a lost volume replaces itself. It needs tls.secret.
autoJoin: false

# The quota becomes two thirds of the memory limit, at most 2GiB.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 3Gi}
# For the archiver, and for the container that adds the users.
sidecarResources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 256Mi}
storage:
  size: 16Gi
  className: ""

# Keys of quorumd.yaml, such as {log: {format: json}} or {tls: {client_certs: required}}.
config: {}

tls:
  # A Secret with ca.crt, tls.crt and tls.key. The certificate must have the name *.RELEASE-members.NAMESPACE.svc.
  secret: ""

auth:
  # A Secret with a password under each user's name, and one for root. It turns authentication on.
  secret: ""
  # Each has a name, and key prefixes under read, write or readwrite. With `certificate: true`, it has no password.
  users: []

serviceMonitor:
  enabled: false
  labels: {}
  interval: 15s

archive:
  to: "" # s3://BUCKET/PREFIX, or a directory in extraVolumeMounts
  secret: "" # a Secret with variables, such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL
  options: [] # for 'quorumd archive run', such as [--keep, 30d]
  archivers: 2

# With a time or a file, the pods only fill their empty volumes.
restore:
  time: "" # in archive.to, such as 2027-01-31T17:00:05Z
  file: ""
  archiveOptions: [] # for 'quorumd archive restore', such as [--identity, /keys/secret.key]
  options: [--bump-revision, "1000000000", --mark-compacted] # for 'quorumd snapshot restore'

extraVolumes: []
extraVolumeMounts: [] # in every container
# No two members share a value of this node label. "" lets them share a node.
topologyKey: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 990
  runAsGroup: 990
  fsGroup: 990
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
