# quorumd's configuration. Unchanged, it runs a cluster of one on loopback. Keys that are not required
# are comments that show their defaults. Durations are written 50ms, 2s, 1m, 1h; sizes 512B, 64KiB, 64MiB, 1GiB;
# addresses HOST:PORT, with IPv6 "[::1]:2379" in quotes. Check a file with: quorumd check-config FILE
# Each key can be overridden: quorumd serve --config FILE --set raft.heartbeat=100ms, or with an
# environment variable, QUORUMD_RAFT_HEARTBEAT=100ms
# A memory limit lowers the defaults of some sizes.

# This node.
node:
  # This node's name. It is listed in cluster.members, unless the node joins a cluster. Required. (1 to 64
  # letters, digits, `.`, `_`, `-`)
  name: n1
  # The directory for the log, the snapshots and the node's identity. Only one daemon may use it. Never copy
  # or empty it while the node is a member. Required. (at most 4000 bytes)
  data_dir: /var/lib/quorumd

# The node's cluster.
cluster:
  # The cluster's name, the same on every member. Nodes of other clusters are refused. Required. (1 to 64
  # letters, digits, `.`, `_`, `-`)
  name: demo
  # The first members of the cluster, the same list on every member: names, and the addresses for traffic
  # between members. `witness` after an address marks a member that votes and stores no data. Use 'quorumd
  # member' for later changes. Required. (1 to 15 members)
  members:
    n1: 127.0.0.1:2380
    # n2: node2.example:2380
    # n3: node3.example:2380
  # With raft, the members trust each other. With hotstuff they do not, and cluster.charter replaces
  # cluster.name and cluster.members (docs/operating/hotstuff.md). A cluster keeps its protocol. (raft,
  # hotstuff)
  # protocol: raft
  # The charter of a HotStuff cluster. A member begins with it. Later the file counts only while it is newer
  # than the charter that the member knows. Default: none. (at most 4000 bytes)
  # charter: /etc/quorumd/charter.yaml
  # The client address of any member of an existing cluster, for a node that joins it. Replaces
  # cluster.members and cluster.name. Only used when the data directory is created. Default: none: this node
  # creates the cluster.
  # join: node2.example:2379
  # Instead of cluster.join: the addresses or peer URLs that the members have for each other. The node then
  # needs no client port to join.
  # join_peers: []
  # A node with an empty data directory adds or replaces itself, if it has a certificate for tls.member_names
  # and a majority is healthy. A new cluster then waits for all of cluster.members. Set it on every member.
  # (false, true)
  # auto_join: false
  # The peer URLs that etcd's clients see for the first members. A member with several is dialed at each in
  # turn.
  # peer_urls: []
  # Whenever this node becomes the leader, its quota and its limits of history replace the cluster's. A
  # rolling restart then changes them, as in etcd. (false, true)
  # enforce_settings: false

# Addresses and sockets of this node.
listen:
  # Address for connections from other members. Required.
  peer: 127.0.0.1:2380
  # Address for client connections. Without tls.clients, keep it on a network that you trust. Required.
  client: 127.0.0.1:2379
  # Unix socket for administration. The command line expects it at /run/quorumd/admin.sock. Required. (at most
  # 4020 bytes)
  admin: /run/quorumd/admin.sock
  # Extra address that serves only /metrics, /health, /livez, /readyz and /debug/pprof/. It answers from the
  # start, even while the node is not ready for clients. Default: none: only the client port serves them.
  # metrics: node1.example:2381
  # Extra address for clients without TLS, while listen.client expects TLS. Meant for programs on this
  # machine. Default: none.
  # client_plain: 127.0.0.1:2378
  # Further addresses like listen.peer. One that is a URL with `http://` or `unix://` is plain.
  # more_peers: []
  # Further addresses for clients, as URLs. Those with `https://` follow tls.clients, and those with `http://`
  # are plain.
  # more_clients: []
  # Further addresses like listen.metrics, as URLs. Those with `https://` follow tls.metrics.
  # more_metrics: []

# Addresses that others use, if they differ from the ones above.
advertise:
  # This node's address in cluster.members. Repeat it here to confirm that it differs from listen.peer on
  # purpose. Default: this node's address in cluster.members.
  # peer: node1.example:2380
  # The address that clients are told to use, if they cannot reach listen.client. Default: listen.client.
  # client: node1.example:2379
  # Further addresses by which the cluster may know this node when it joins.
  # more_peers: []
  # The client URLs that etcd's clients see for this node, in the place of advertise.client.
  # client_urls: []

# Encryption and certificates. The node reads changed files again while it runs.
tls:
  # TLS at listen.client. With `optional` the port also takes plain connections, so that clients can move one
  # by one. (off, optional, required)
  # clients: off
  # TLS between members. Each member proves its name by its certificate. `optional` protects nothing: it is
  # the step between `off` and `required`, each by a rolling restart. (off, optional, required)
  # members: off
  # TLS at listen.metrics. (off, optional, required)
  # metrics: off
  # This node's certificate in PEM, and after it the intermediate certificates, if there are any. Clients and
  # members see it. Default: none. (at most 4000 bytes)
  # cert: /etc/quorumd/tls/n1.crt
  # The private key of tls.cert in PEM, without a passphrase. Default: none. (at most 4000 bytes)
  # key: /etc/quorumd/tls/n1.key
  # The CAs, in PEM, that issue certificates for members. They also issue those for clients, unless
  # tls.client_ca is set. Here and there, `<system>` means the CAs of the operating system. Default: none. (at
  # most 4000 bytes)
  # ca: /etc/quorumd/tls/ca.crt
  # The CAs, in PEM, that issue certificates for clients. Default: tls.ca. (at most 4000 bytes)
  # client_ca: /etc/quorumd/tls/clients-ca.crt
  # Revocation lists of these CAs, in PEM or DER. If a certificate is revoked, its connections end.
  # crl: []
  # Certificates of clients that use TLS. (off, optional, required)
  # client_certs: off
  # If set, only clients with one of these names in their certificate may connect.
  # client_names: []
  # The name in a client's certificate that is its user: the common name, or the first DNS name, e-mail
  # address or URI among the alternative names. With `none`, clients must log in. (common_name,
  # alternative_name, none)
  # client_user: common_name
  # The certificate that members see, if it is not the one for clients. Default: tls.cert. (at most 4000
  # bytes)
  # member_cert: /etc/quorumd/tls/n1-peer.crt
  # The private key of tls.member_cert. Default: tls.key. (at most 4000 bytes)
  # member_key: /etc/quorumd/tls/n1-peer.key
  # The certificate that this node shows when it dials a member. One for clients only needs tls.member_checks.
  # Default: tls.member_cert. (at most 4000 bytes)
  # member_client_cert: /etc/quorumd/tls/n1-dials.crt
  # The private key of tls.member_client_cert. Default: tls.member_key. (at most 4000 bytes)
  # member_client_key: /etc/quorumd/tls/n1-dials.key
  # The proof that a member must give. With `all`, of its name, in both directions. The next two let a member
  # that dials show a certificate for clients only, so give users another CA: with `given_names` that may have
  # no names, and with `issuer` any. With `dialed` it needs none. With `none`, TLS encrypts and proves
  # nobody's identity. (all, given_names, issuer, dialed, none)
  # member_checks: all
  # Dials members as etcd does: with TLS if their peer URL says so, whatever tls.members says. (false, true)
  # members_by_url: false
  # If set, a member's certificate must also have one of these names.
  # member_names: []
  # Accepts members as etcd does: a certificate may name the member's host instead of the member. (false,
  # true)
  # members_by_host: false
  # Lets any node with a member's certificate claim to be a new member. Set it for one start only, if all
  # members that this node knows are gone. (false, true)
  # trust_unknown_members: false
  # Refuses TLS 1.2. (false, true)
  # only_v1_3: false
  # If set, TLS 1.2 uses only these cipher suites. It never uses others than ECDHE with AES-GCM or ChaCha20.
  # ciphers: []

# Log-ins and tokens. 'quorumd auth enable' switches authentication on.
auth:
  # A simple token ends after about this time without use, which is at least 1m. A JWT ends this long after
  # its log-in. (1s to 720h)
  # token_lifetime: 5m
  # The signature method of `jwt_signing_key` and `jwt_keys`: RS256, PS256, ES256 or HS256, the same with 384
  # or 512, or EdDSA. The keys of HS256 are files with a shared secret, so everybody who verifies its JWTs can
  # also issue them. (1 to 64 letters, digits, `.`, `_`, `-`)
  # jwt_method: RS256
  # A private key in PEM. With it, a log-in gets a JWT. The file's name without its extension is the `kid`.
  # Default: none: simple tokens. (at most 4000 bytes)
  # jwt_signing_key: /etc/quorumd/jwt/2027.key
  # Further keys in PEM whose JWTs are valid: an earlier signing key, or the public key of another issuer.
  # jwt_keys: []
  # Another issuer's public keys as a JSON Web Key Set. It needs `jwt_audiences` and `jwt_issuers`. Default:
  # none. (at most 4000 bytes)
  # jwt_jwks_file: /etc/quorumd/jwt/jwks.json
  # In a JWT of another issuer, the first of these claims that it has names the user.
  # jwt_user_claims: [username]
  # A JWT of another issuer must have one of these in its claim `aud`. If empty, it must not have that claim.
  # jwt_audiences: []
  # If set, a JWT of another issuer must have one of these as its claim `iss`.
  # jwt_issuers: []
  # Refuses a JWT whose claim `revision` is older than the last change of users or roles, as etcd does.
  # (false, true)
  # jwt_check_revision: false
  # Lets clients of etcd's API list the members and renew leases without a user. Patroni before 4.1.1 needs
  # it. With `auto`, only if the data began in etcd or before quorumd 0.6.0. (false, true, auto)
  # open_members_and_renewals: false
  # From 4 on, new passwords are hashed with bcrypt at this cost, so that they also work in etcd. 0: with
  # scrypt. (0 to 14)
  # bcrypt_cost: 0

# A record of log-ins, refusals, and changes of users, members, certificates and settings.
audit:
  # The file to which the audit log is appended, as JSON lines. Default: none. (at most 4000 bytes)
  # file: /var/log/quorumd/audit.log
  # Writes the audit log to standard error, which is the journal under systemd. (false, true)
  # journal: false
  # The most bytes that refusals and log-ins add to the audit log in a day. A line counts the events beyond
  # that. (1MiB to 1TiB)
  # daily_bytes_max: 256MiB

# Timing and limits of replication. Use the same timing on every member.
raft:
  # The unit of Raft's timers. (1ms to 1s)
  # tick: 10ms
  # Interval of an idle leader's heartbeats. A multiple of the tick. (1ms to 10s)
  # heartbeat: 50ms
  # A follower starts an election if it hears nothing from the leader for this long, or randomly up to twice
  # as long. With measured timing, this is the value that each new leader starts from. Must exceed twice the
  # heartbeat, and should be well above the network's round trip. (10ms to 1m)
  # election_timeout: 300ms
  # With measured, the node measures how late its leader is heard, and sets its election timeout itself. With
  # advise, it only measures, for 'quorumd timing'. With fixed, it does neither. Default: measured, or advise
  # if raft.heartbeat or raft.election_timeout differs from its default. (fixed, advise, measured)
  # timing: measured
  # How far the election timeout exceeds the measured lateness: by a constant factor, or by a table that was
  # learned from simulated networks. (constant, learned)
  # timing_policy: constant
  # The measured election timeout does not fall below this, unless raft.election_timeout is lower. (10ms to
  # 1m)
  # patience_min: 100ms
  # The measured election timeout does not rise above this, unless raft.election_timeout is higher. (10ms to
  # 1m)
  # patience_max: 10s
  # A leader whose disk has not finished a write for this long hands leadership to a member whose disk is at
  # least four times as fast, if there is one. A multiple of the tick. (10ms to 10m)
  # disk_stall: 600ms
  # Duration of read leases. 0s: no leases. With each heartbeat, a follower promises for this long not to help
  # another node become leader. A leader with promises from a majority answers reads without asking the
  # others. This saves reads one round trip, and delays the replacement of a lost leader by this time. It is
  # safe if the members' clocks run at the same speed within 5%, and if no machine is paused without its clock
  # noticing. A multiple of the tick, more than twice the heartbeat, at most the election timeout. (0ms to 1m)
  # read_lease: 0ms
  # Maximum bytes of entries in one message to a follower. A larger entry is sent alone. (4KiB to 16MiB)
  # append_bytes_max: 256KiB
  # Maximum number of unacknowledged messages with entries to one follower. (1 to 65536)
  # inflight_appends_max: 256
  # Maximum bytes of unacknowledged entries to one follower. Up to half of it is for entries that a majority
  # does not have yet, and an eighth for bulk writes. Other writes wait, and clients take turns. (64KiB to
  # 1GiB)
  # inflight_bytes_max: 8MiB
  # Maximum bytes of uncommitted entries. Above it, writes wait until their deadline. (1MiB to 4GiB)
  # uncommitted_bytes_max: 64MiB
  # Maximum bytes of recent entries in memory, for followers and until they are applied. Older entries are
  # read from the log. (1MiB to 16GiB)
  # cache_bytes_max: 32MiB
  # Has no effect, and keeps the files of 0.8.0 valid. (zstd, none)
  # snapshot_compression: zstd

# HotStuff, if cluster.protocol chooses it.
hotstuff:
  # A member gives up on a leader that has not committed a write for this long. Use the same on all members,
  # and at least eight round trips. It doubles with each failure, up to 10s, and halves after a calm minute.
  # (50ms to 10s)
  # timeout: 1s
  # The backup that the first charter names. Only the first start reads it. A member without it gets the data
  # from the others. Default: none. (at most 4000 bytes)
  # backup: /var/backups/quorumd.snap

# Log, snapshots and quota.
storage:
  # Size of one log file. A few are created ahead. A volume below 2GiB lowers the default. (1MiB to 1GiB, a
  # multiple of 4KiB)
  # segment_bytes: 64MiB
  # The node takes a snapshot after the log has grown by this much. A state above 128MiB also waits until the
  # log has grown by twice its size. (1MiB to 1TiB)
  # snapshot_every_bytes: 256MiB
  # The node also takes a snapshot after this many entries, which matters if they are small. (100 to
  # 1000000000000)
  # snapshot_every_entries: 1000000
  # Maximum bytes per second for writing or receiving a snapshot. 0B: as fast as the disk allows. Snapshots
  # also slow down while the log's syncs take longer than usual. Both limits are lifted while disk space or
  # memory is short, and after the log has grown by three intervals between snapshots. (0B to 1TiB)
  # snapshot_rate: 0B
  # Has no effect, and keeps the files of 0.8.0 valid. Snapshots are packed under Raft, and plain under
  # HotStuff. (packed, plain)
  # snapshot_format: packed
  # Number of entries before a snapshot that stay in the log. A follower that was away briefly then needs no
  # snapshot. (0 to 100000000)
  # trailing_entries: 10000
  # Maximum disk space of these entries. None are kept while the volume is full. (0B to 1TiB)
  # trailing_bytes: 64MiB
  # Disk space that is kept for a full volume, on which votes, deletes and compaction continue. One segment of
  # it is for the log, and the rest for a snapshot, which frees log files. At least one segment. A volume
  # below 2GiB lowers the default. (1MiB to 1TiB)
  # reserve_bytes: 128MiB
  # Approximate maximum memory of the store. Above it, puts are refused; deletes and compaction continue. 0B:
  # no limit. Set the same value on every member. It only applies when the cluster is created; `quorumd
  # settings` shows and changes it later. (0B to 1TiB)
  # quota_bytes: 4GiB
  # Interval of the check that compares the hash of this member's state with the other members'. A member
  # whose state differs from the majority's raises the alarm CORRUPT and stops serving. 0s: never; otherwise
  # at least 1s. (0ms to 24h)
  # consistency_check: 10s

# Old revisions.
history:
  # Number of old revisions that stay readable. Older ones are compacted, even if a watch needs them. 0: as
  # many as history.bytes_max allows. Set the same value on every member. It only applies when the cluster is
  # created; `quorumd settings` shows and changes it later. (0 to 1000000000000)
  # keep_revisions: 0
  # Maximum memory of old revisions. Above it, the oldest are compacted. At most half of storage.quota_bytes.
  # Applies to the whole cluster, like keep_revisions. (1MiB to 1TiB)
  # bytes_max: 256MiB
  # Maximum age of old revisions. Older ones are compacted, even if the two limits above would keep them. 0s:
  # no limit; otherwise at least 1s. Applies to the whole cluster, like keep_revisions. (0ms to 87600h)
  # keep_for: 0ms
  # While this node leads, it applies history.keep_revisions only at this interval, as etcd does. 0s: all the
  # time. (0ms to 24h)
  # compact_every: 0ms
  # While this node leads, automatic compaction spares the state before a mass deletion for this time, so that
  # `undo` can restore it. That ends when the quota is nearly used. 0s: never. (0ms to 168h)
  # deletion_grace: 1h
  # An `export`, or a large answer of etcd's API, keeps its revision readable on the node that serves it. This
  # limits how much the history may grow meanwhile. Above it, the export fails as compacted. (1MiB to 1TiB)
  # pinned_bytes_max: 512MiB

# Threads.
runtime:
  # Number of threads for network and state. 0: half the CPUs that affinity and CPU quota allow, at least 1
  # and at most 8. (0 to 64)
  # loops: 0
  # Memory limit of this node. It lowers the defaults of quota, history and queues, and puts are refused
  # before the data outgrows it. 0B: the limit of the cgroup, if there is one; otherwise at least 32MiB. (0B
  # to 16TiB)
  # memory_bytes: 0B

# Limits of queues and connections.
limits:
  # Maximum number of client connections. 0: as many as the limit of open files allows besides the log,
  # snapshots and members, up to 20,000. A higher value is reduced to what that limit allows. (0 to 100000)
  # clients_max: 0
  # Maximum bytes of keys and values in one request. At most half a segment. Requests above the default work
  # once all members support them. (1KiB to 10MiB)
  # request_bytes_max: 1536KiB
  # Maximum number of compares or operations in one list of a transaction. Lists above the default work once
  # all members support them. (1 to 16384)
  # txn_operations_max: 128
  # Maximum number of pending requests on this node. Further ones get the error `overloaded`. (1 to 10000000)
  # inflight_requests_max: 65536
  # Maximum number of pending requests on one connection. Further ones get the error `overloaded`. (1 to
  # 1000000)
  # inflight_per_client_max: 4096
  # Maximum number of HTTP/2 streams on one connection. Each call of etcd's API uses one; further calls wait
  # in the client. Long calls (Watch, LeaseKeepAlive, Lock, Campaign, Observe) may use seven eighths of them
  # and are refused above that, so that a put always finds a stream. (16 to 1000000)
  # streams_per_connection_max: 32768
  # Maximum bytes queued for one member. A full queue pauses replication to it. (1MiB to 4GiB)
  # peer_queue_bytes_max: 64MiB
  # Maximum memory of one client: half for its pending requests, and half for replies that it has not read.
  # Above it, the node reads nothing more from the client and creates no large reply. (1MiB to 1GiB)
  # client_queue_bytes_max: 16MiB
  # The same limit for all clients together. When it is nearly reached, clients that have read nothing for a
  # second are disconnected. (4MiB to 64GiB)
  # client_queues_bytes_max: 256MiB
  # Maximum size of an answer to etcd's clients that is sorted by anything but the key. Each megabyte of it
  # needs a few passes over the whole range. Answers in the order of keys have no such limit. (1MiB to 2GiB)
  # sorted_answer_bytes_max: 64MiB
  # Maximum memory of all watches of etcd's API on this node. A watch needs 512 bytes and its keys. Above the
  # limit, new watches are refused with a reason. (1MiB to 64GiB)
  # watches_bytes_max: 256MiB
  # Time limit for the handshake of a new connection, and for a client's first request. (100ms to 10m)
  # handshake_timeout: 10s

# Deadlines.
requests:
  # Deadline of requests that have none. (1ms to 1h)
  # timeout_default: 5s
  # Maximum deadline. Longer ones are reduced to it. (1ms to 1h)
  # timeout_max: 1m

# etcd's API.
etcd:
  # The version of etcd that this node reports, from 3.4.0 on. Some clients check it before they use newer
  # features. (1 to 64 letters, digits, `.`, `_`, `-`)
  # version: 3.5.33
  # Interval of progress notifications to watches that ask for progress_notify and have no events. It varies
  # by up to a tenth, so that not all are sent at once. (100ms to 24h)
  # watch_progress_every: 10m

# HTTP.
http:
  # Origins of web pages that may call etcd's API in JSON and read the answers: *, or origins like
  # https://console.example. Pages from other origins may not.
  # cors_origins: []
  # Host names, without port, that HTTP requests other than gRPC may use for this node. Empty: any. This
  # blocks web pages whose own host name was pointed at this node.
  # host_whitelist: []
  # Serves profiles of this process under /debug/pprof/ on the client port, to every client that reaches it.
  # listen.metrics and the admin socket need no such setting. (false, true)
  # pprof: false

# The addresses that select a keyspace.
keyspaces:
  # Further addresses for clients, each for one keyspace, as NAME=URL. Use the same port on every member.
  # Those with `https://` follow tls.clients.
  # ports: []
  # Host names under which the TLS server name selects a keyspace: with n1.example, blue.n1.example selects
  # blue. List the advertised client hosts of all members.
  # domains: []
  # Closes the keyspace `default` to unlisted clients while its authentication is off. They still get health
  # and metrics. Set it on every member of a cluster with tenants. (false, true)
  # default_closed: false
  # The names of the client certificates that a closed `default` admits.
  # default_certificates: []
  # The number of Raft groups that the keyspaces share. The member that takes the first `keyspace create` sets
  # it for good. 0: one for each of its runtime.loops. (0 to 16)
  # groups: 0

# A site's link to its centre. Use the same on every member of the site. It can be reloaded.
link:
  # The client ports of the centre. The site dials only these.
  # endpoints: []
  # Prefixes whose source is the centre. This cluster gets a read-only copy of each.
  # reads: []
  # Prefixes whose source is this cluster. The centre gets a read-only copy of each.
  # writes: []
  # The CAs, in PEM, that issue the certificates of the centre's client ports. With it the link uses TLS.
  # Default: none. (at most 4000 bytes)
  # ca: /etc/quorumd/link/ca.crt
  # The certificate, in PEM, of this site's user at the centre. Default: none. (at most 4000 bytes)
  # cert: /etc/quorumd/link/s17.crt
  # The private key of link.cert in PEM, without a passphrase. Default: none. (at most 4000 bytes)
  # key: /etc/quorumd/link/s17.key
  # The time between two checks of the connection. The other times of the link are multiples of it. (100ms to
  # 1h)
  # check_every: 5s

# Access to the admin socket.
admin:
  # Users, by name or number, that may use the admin socket besides root and the daemon's own user. `ann:read`
  # changes nothing, and `ann:operate` changes no keys and no users.
  # users: []
  # Groups whose members may use the admin socket, with the same levels.
  # groups: []

# Logging.
log:
  # Minimum level of log messages. They go to standard error. (trace, debug, info, warn, error)
  # level: info
  # With json, each line is an object with the event's name and its fields. (text, json)
  # format: text
  # A request that takes this long is logged with its client, its keys and its slowest stage. 0s: none is.
  # (0ms to 1h)
  # slow_request: 500ms

# Shutdown.
shutdown:
  # Time limit for a stop, in which the node hands over leadership and finishes pending requests. (100ms to
  # 10m)
  # grace: 10s
