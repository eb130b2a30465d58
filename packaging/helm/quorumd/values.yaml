# docs/getting-started/helm.md shows how to use these values.

# The name of the StatefulSet and the service. Choose it at the first installation. By default it is the release's name,
# but a subchart's service is RELEASE-quorumd if the release is named after the parent chart.
name: ""

image:
  repository: quorumd
  tag: "" # default: the chart's version
  pullPolicy: "" # Always, IfNotPresent or Never
  pullSecrets: []

replicas: 3
# New replicas join, and a member with a lost volume replaces itself. It needs tls.secret.
autoJoin: false
# Refuse an upgrade or a rollback that would delete a member's pod, cost the majority, or never end.
checkMembers: true

# The quota becomes two thirds of the memory limit, at most 2GiB.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 3Gi}
# For the archiver, the replicator, the container that adds the users, and the hook.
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

service:
  annotations: {}

# Only members reach the peer port. The lists are the `from` of a NetworkPolicy, but an empty list admits nobody.
networkPolicy:
  enabled: false
  clients: [{podSelector: {}}] # the pods of this namespace
  metrics: [{namespaceSelector: {}}] # the pods of all namespaces

# The pods get no token for Kubernetes' API.
serviceAccount:
  create: false
  name: "" # default: the service's name with `create`, and otherwise the namespace's default account
  annotations: {} # with `create`

serviceMonitor:
  enabled: false
  labels: {}
  interval: 15s

archive:
  to: "" # s3://BUCKET/PREFIX, or a directory in extraVolumeMounts
  secret: "" # a Secret with variables, such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL
  options: [] # for 'quorumd archive run', such as [--keep, 30d]
  archivers: 2

# Makes the cluster a standby of etcd or quorumd. It gets the source's users, so auth.secret must be empty.
standby:
  from: "" # the source's client URLs, with commas between them
  secret: "" # a Secret for the source, with any of ca.crt, tls.crt, tls.key, username and password
  options: [] # for 'quorumd standby run', such as [--from-keyspace, blue]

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
affinity: {} # in addition to topologyKey
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 990
  runAsGroup: 990
  fsGroup: 990
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
