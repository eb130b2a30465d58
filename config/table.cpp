#include "config/table.hpp"

#include "config/values.hpp"

#include <algorithm>
#include <array>

namespace quorumd::config {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds ms(std::int64_t n) {
  return milliseconds(n);
}
constexpr milliseconds seconds(std::int64_t n) {
  return milliseconds(n * 1000);
}

// NOLINTNEXTLINE: the shortest way to name a setting without a type of its own for each.
#define AT(setting) [](settings& s) -> auto& { return s.setting; }

// NOLINTNEXTLINE: the same for an enumeration.
#define CHOICE(setting, type, words)                                                                                   \
  (choice_value{type, words, [](const settings& s) { return static_cast<std::size_t>(s.setting); },                    \
                [](settings& s, std::size_t i) { s.setting = static_cast<decltype(s.setting)>(i); }})

/// A key that only keeps older files valid. It accepts its words, and stores nothing.
constexpr choice_value without_effect(const char* type, std::span<const std::string_view> words) {
  return {type, words, [](const settings&) { return std::size_t{0}; }, [](settings&, std::size_t) {}};
}

constexpr std::string_view level_words[]{"trace", "debug", "info", "warn", "error"};
constexpr std::string_view log_format_words[]{"text", "json"};
constexpr std::string_view compression_words[]{"zstd", "none"};
constexpr std::string_view snapshot_format_words[]{"packed", "plain"};
constexpr std::string_view timing_words[]{"fixed", "advise", "measured"};
constexpr std::string_view timing_policy_words[]{"constant", "learned"};
constexpr std::string_view protocol_words[]{"raft", "hotstuff"};
constexpr std::string_view switch_words[]{"false", "true"};
constexpr std::string_view auto_switch_words[]{"false", "true", "auto"};
constexpr std::string_view tls_use_words[]{"off", "optional", "required"};
constexpr std::string_view tls_user_words[]{"common_name", "alternative_name", "none"};
constexpr std::string_view tls_checks_words[]{"all", "given_names", "issuer", "dialed", "none"};

const key_spec key_specs[] = {
    {"node.name", name_value{AT(node.name)},
     "This node's name. It is listed in cluster.members, unless the node joins a cluster", "", "n1"},
    {"node.data_dir", path_value{AT(node.data_dir), 4000},
     "The directory for the log, the snapshots and the node's identity. Only one daemon may use it. Never copy or "
     "empty it while the node is a member",
     "", "/var/lib/quorumd"},

    {"cluster.name", name_value{AT(cluster.name)},
     "The cluster's name, the same on every member. Nodes of other clusters are refused", "", "demo"},
    {"cluster.members", members_value{},
     "The first members of the cluster, the same list on every member: names, and the addresses for traffic between "
     "members. `witness` after an address marks a member that votes and stores no data. Use 'quorumd member' for later "
     "changes",
     "", "{n1: 127.0.0.1:2380}"},
    {"cluster.protocol", CHOICE(cluster.protocol, "protocol", protocol_words),
     "With raft, the members trust each other. With hotstuff they do not, and cluster.charter replaces cluster.name "
     "and cluster.members (docs/operating/hotstuff.md). A cluster keeps its protocol"},
    {"cluster.charter", path_value{AT(cluster.charter), 4000},
     "The charter of a HotStuff cluster. A member begins with it. Later the file counts only while it is newer than "
     "the charter that the member knows",
     "none", "", "/etc/quorumd/charter.yaml"},
    {"cluster.join", address_value{AT(cluster.join), false},
     "The client address of any member of an existing cluster, for a node that joins it. Replaces cluster.members and "
     "cluster.name. Only used when the data directory is created",
     "none: this node creates the cluster", "", "node2.example:2379"},
    {"cluster.join_peers", list_value{AT(cluster.join_peers), "HOST:PORT", "[node2.example:2380]", true},
     "Instead of cluster.join: the addresses or peer URLs that the members have for each other. The node then needs no "
     "client port to join"},
    {"cluster.auto_join", CHOICE(cluster.auto_join, "switch", switch_words),
     "A node with an empty data directory adds or replaces itself, if it has a certificate for tls.member_names and a "
     "majority is "
     "healthy. A new cluster then waits for all of cluster.members. Set it on every member"},
    {"cluster.peer_urls", list_value{AT(cluster.peer_urls), "NAME=URL", "[n1=https://10.0.1.1:2380]", true},
     "The peer URLs that etcd's clients see for the first members. A member with several is dialed at each in turn"},
    {"cluster.enforce_settings", CHOICE(cluster.enforce_settings, "switch", switch_words),
     "Whenever this node becomes the leader, its quota and its limits of history replace the cluster's. A rolling "
     "restart then changes them, as in etcd"},

    {"listen.peer", address_value{AT(listen.peer), true}, "Address for connections from other members", "",
     "127.0.0.1:2380"},
    {"listen.client", address_value{AT(listen.client), true},
     "Address for client connections. Without tls.clients, keep it on a network that you trust", "", "127.0.0.1:2379"},
    {"listen.admin", path_value{AT(listen.admin), 4020},
     "Unix socket for administration. The command line expects it at /run/quorumd/admin.sock", "",
     "/run/quorumd/admin.sock"},
    {"listen.metrics", address_value{AT(listen.metrics), true},
     "Extra address that serves only /metrics, /health, /livez, /readyz and /debug/pprof/. It answers from the start, "
     "even while the node is not ready for clients",
     "none: only the client port serves them", "", "node1.example:2381"},
    {"listen.client_plain", address_value{AT(listen.client_plain), true},
     "Extra address for clients without TLS, while listen.client expects TLS. Meant for programs on this machine",
     "none", "", "127.0.0.1:2378"},
    {"listen.more_peers", list_value{AT(listen.more_peers), "HOST:PORT", "[10.0.1.1:2380]", true},
     "Further addresses like listen.peer. One that is a URL with `http://` or `unix://` is plain"},
    {"listen.more_clients", list_value{AT(listen.more_clients), "a URL", "[http://127.0.0.1:2379]", true},
     "Further addresses for clients, as URLs. Those with `https://` follow tls.clients, and those with `http://` are "
     "plain"},
    {"listen.more_metrics", list_value{AT(listen.more_metrics), "a URL", "[http://127.0.0.1:2381]", true},
     "Further addresses like listen.metrics, as URLs. Those with `https://` follow tls.metrics"},

    {"advertise.peer", address_value{AT(advertise.peer), false},
     "This node's address in cluster.members. Repeat it here to confirm that it differs from listen.peer on purpose",
     "this node's address in cluster.members", "", "node1.example:2380"},
    {"advertise.client", address_value{AT(advertise.client), false},
     "The address that clients are told to use, if they cannot reach listen.client", "listen.client", "",
     "node1.example:2379"},
    {"advertise.more_peers", list_value{AT(advertise.more_peers), "HOST:PORT", "[10.0.1.1:2380]", true},
     "Further addresses by which the cluster may know this node when it joins"},
    {"advertise.client_urls", list_value{AT(advertise.client_urls), "a URL", "[https://node1.example:2379]", true},
     "The client URLs that etcd's clients see for this node, in the place of advertise.client"},

    {"tls.clients", CHOICE(tls.clients, "switch", tls_use_words),
     "TLS at listen.client. With `optional` the port also takes plain connections, so that clients can move one by "
     "one"},
    {"tls.members", CHOICE(tls.members, "switch", tls_use_words),
     "TLS between members. Each member proves its name by its certificate. `optional` protects nothing: it is the step "
     "between `off` and `required`, each by a rolling restart"},
    {"tls.metrics", CHOICE(tls.metrics, "switch", tls_use_words), "TLS at listen.metrics"},
    {"tls.cert", path_value{AT(tls.cert), 4000},
     "This node's certificate in PEM, and after it the intermediate certificates, if there are any. Clients and "
     "members "
     "see it",
     "none", "", "/etc/quorumd/tls/n1.crt"},
    {"tls.key", path_value{AT(tls.key), 4000}, "The private key of tls.cert in PEM, without a passphrase", "none", "",
     "/etc/quorumd/tls/n1.key"},
    {"tls.ca", path_value{AT(tls.ca), 4000},
     "The CAs, in PEM, that issue certificates for members. They also issue those for clients, unless tls.client_ca is "
     "set. Here and there, `<system>` means the CAs of the operating system",
     "none", "", "/etc/quorumd/tls/ca.crt"},
    {"tls.client_ca", path_value{AT(tls.client_ca), 4000}, "The CAs, in PEM, that issue certificates for clients",
     "tls.ca", "", "/etc/quorumd/tls/clients-ca.crt"},
    {"tls.crl", list_value{AT(tls.crl), "the path of a file", "[/etc/quorumd/tls/ca.crl]", true},
     "Revocation lists of these CAs, in PEM or DER. If a certificate is revoked, its connections end"},
    {"tls.client_certs", CHOICE(tls.client_certs, "switch", tls_use_words), "Certificates of clients that use TLS"},
    {"tls.client_names", list_value{AT(tls.client_names), "a name in a certificate", "[ann, web1.example]", true},
     "If set, only clients with one of these names in their certificate may connect"},
    {"tls.client_user", CHOICE(tls.client_user, "name", tls_user_words),
     "The name in a client's certificate that is its user: the common name, or the first DNS name, e-mail address or "
     "URI among the alternative names. With `none`, clients must log in"},
    {"tls.member_cert", path_value{AT(tls.member_cert), 4000},
     "The certificate that members see, if it is not the one for clients", "tls.cert", "",
     "/etc/quorumd/tls/n1-peer.crt"},
    {"tls.member_key", path_value{AT(tls.member_key), 4000}, "The private key of tls.member_cert", "tls.key", "",
     "/etc/quorumd/tls/n1-peer.key"},
    {"tls.member_client_cert", path_value{AT(tls.member_client_cert), 4000},
     "The certificate that this node shows when it dials a member. One for clients only needs tls.member_checks",
     "tls.member_cert", "", "/etc/quorumd/tls/n1-dials.crt"},
    {"tls.member_client_key", path_value{AT(tls.member_client_key), 4000}, "The private key of tls.member_client_cert",
     "tls.member_key", "", "/etc/quorumd/tls/n1-dials.key"},
    {"tls.member_checks", CHOICE(tls.member_checks, "level", tls_checks_words),
     "The proof that a member must give. With `all`, of its name, in both directions. The next two let a member that "
     "dials show a "
     "certificate for clients only, so give users another CA: with `given_names` that may have no names, and with "
     "`issuer` any. With `dialed` it needs none. With `none`, TLS encrypts and proves nobody's identity"},
    {"tls.members_by_url", CHOICE(tls.members_by_url, "switch", switch_words),
     "Dials members as etcd does: with TLS if their peer URL says so, whatever tls.members says"},
    {"tls.member_names", list_value{AT(tls.member_names), "a name in a certificate", "[etcd-peer]", true},
     "If set, a member's certificate must also have one of these names"},
    {"tls.members_by_host", CHOICE(tls.members_by_host, "switch", switch_words),
     "Accepts members as etcd does: a certificate may name the member's host instead of the member"},
    {"tls.trust_unknown_members", CHOICE(tls.trust_unknown_members, "switch", switch_words),
     "Lets any node with a member's certificate claim to be a new member. Set it for one start only, if all members "
     "that this node knows are gone"},
    {"tls.only_v1_3", CHOICE(tls.only_v1_3, "switch", switch_words), "Refuses TLS 1.2"},
    {"tls.ciphers", list_value{AT(tls.ciphers), "a cipher suite", "[TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384]"},
     "If set, TLS 1.2 uses only these cipher suites. It never uses others than ECDHE with AES-GCM or ChaCha20"},

    {"auth.token_lifetime", duration_value{AT(auth.token_lifetime), seconds(1), seconds(2'592'000)},
     "A simple token ends after about this time without use, which is at least 1m. A JWT ends this long after its "
     "log-in"},
    {"auth.jwt_method", name_value{AT(auth.jwt_method)},
     "The signature method of `jwt_signing_key` and `jwt_keys`: RS256, PS256, ES256 or HS256, the same with 384 or "
     "512, or EdDSA. The "
     "keys of HS256 are files with a shared secret, so everybody who verifies its JWTs can also issue them"},
    {"auth.jwt_signing_key", path_value{AT(auth.jwt_signing_key), 4000},
     "A private key in PEM. With it, a log-in gets a JWT. The file's name without its extension is the `kid`",
     "none: simple tokens", "", "/etc/quorumd/jwt/2027.key"},
    {"auth.jwt_keys", list_value{AT(auth.jwt_keys), "a file's path", "[/etc/quorumd/jwt/2026.pub]", true},
     "Further keys in PEM whose JWTs are valid: an earlier signing key, or the public key of another issuer"},
    {"auth.jwt_jwks_file", path_value{AT(auth.jwt_jwks_file), 4000},
     "Another issuer's public keys as a JSON Web Key Set. It needs `jwt_audiences` and `jwt_issuers`", "none", "",
     "/etc/quorumd/jwt/jwks.json"},
    {"auth.jwt_user_claims", list_value{AT(auth.jwt_user_claims), "a claim's name", "[sub]", true},
     "In a JWT of another issuer, the first of these claims that it has names the user"},
    {"auth.jwt_audiences", list_value{AT(auth.jwt_audiences), "an audience", "[quorumd]", true},
     "A JWT of another issuer must have one of these in its claim `aud`. If empty, it must not have that claim"},
    {"auth.jwt_issuers", list_value{AT(auth.jwt_issuers), "an issuer", "[https://sso.example.com]", true},
     "If set, a JWT of another issuer must have one of these as its claim `iss`"},
    {"auth.jwt_check_revision", CHOICE(auth.jwt_check_revision, "switch", switch_words),
     "Refuses a JWT whose claim `revision` is older than the last change of users or roles, as etcd does"},
    {"auth.open_members_and_renewals", CHOICE(auth.open_members_and_renewals, "switch", auto_switch_words),
     "Lets clients of etcd's API list the members and renew leases without a user. Patroni before 4.1.1 needs it. With "
     "`auto`, only if the data began in etcd or before quorumd 0.6.0"},
    {"auth.bcrypt_cost", count_value{AT(auth.bcrypt_cost), 0, 14},
     "From 4 on, new passwords are hashed with bcrypt at this cost, so that they also work in etcd. 0: with scrypt"},

    {"audit.file", path_value{AT(audit.file), 4000}, "The file to which the audit log is appended, as JSON lines",
     "none", "", "/var/log/quorumd/audit.log"},
    {"audit.journal", CHOICE(audit.journal, "switch", switch_words),
     "Writes the audit log to standard error, which is the journal under systemd"},
    {"audit.daily_bytes_max", size_value{AT(audit.daily_bytes_max), 1 * mib, 1024 * gib},
     "The most bytes that refusals and log-ins add to the audit log in a day. A line counts the events beyond that"},

    {"raft.tick", duration_value{AT(raft.tick), ms(1), seconds(1)}, "The unit of Raft's timers"},
    {"raft.heartbeat", duration_value{AT(raft.heartbeat), ms(1), seconds(10)},
     "Interval of an idle leader's heartbeats. A multiple of the tick"},
    {"raft.election_timeout", duration_value{AT(raft.election_timeout), ms(10), seconds(60)},
     "A follower starts an election if it hears nothing from the leader for this long, or randomly up to twice as "
     "long. With measured timing, this is the value that each new leader starts from. Must exceed twice the heartbeat, "
     "and should be well above the network's round trip"},
    {"raft.timing", CHOICE(raft.timing, "mode", timing_words),
     "With measured, the node measures how late its leader is heard, and sets its election timeout "
     "itself. With advise, it only measures, for 'quorumd timing'. With fixed, it does neither",
     "measured, or advise if raft.heartbeat or raft.election_timeout differs from its default", "", "measured"},
    {"raft.timing_policy", CHOICE(raft.timing_policy, "policy", timing_policy_words),
     "How far the election timeout exceeds the measured lateness: by a constant factor, or by a table that was learned "
     "from simulated networks"},
    {"raft.patience_min", duration_value{AT(raft.patience_min), ms(10), seconds(60)},
     "The measured election timeout does not fall below this, unless raft.election_timeout is lower"},
    {"raft.patience_max", duration_value{AT(raft.patience_max), ms(10), seconds(60)},
     "The measured election timeout does not rise above this, unless raft.election_timeout is higher"},
    {"raft.disk_stall", duration_value{AT(raft.disk_stall), ms(10), seconds(600)},
     "A leader whose disk has not finished a write for this long hands leadership to a member whose disk is at least "
     "four times as fast, if there is one. A multiple of the tick"},
    {"raft.read_lease", duration_value{AT(raft.read_lease), ms(0), seconds(60)},
     "Duration of read leases. 0s: no leases. With each heartbeat, a follower promises for this long not to help "
     "another node become leader. A leader with promises from a majority answers reads without asking the others. This "
     "saves reads one round trip, and delays the replacement of a lost leader by this time. It is safe if the members' "
     "clocks run at the same speed within 5%, and if no machine is paused without its clock noticing. A multiple of "
     "the tick, more than twice the heartbeat, at most the election timeout"},
    {"raft.append_bytes_max", size_value{AT(raft.append_bytes_max), 4 * kib, 16 * mib},
     "Maximum bytes of entries in one message to a follower. A larger entry is sent alone"},
    {"raft.inflight_appends_max", count_value{AT(raft.inflight_appends_max), 1, 65'536},
     "Maximum number of unacknowledged messages with entries to one follower"},
    {"raft.inflight_bytes_max", size_value{AT(raft.inflight_bytes_max), 64 * kib, 1 * gib},
     "Maximum bytes of unacknowledged entries to one follower. Up to half of it is for entries that a majority does "
     "not have yet, and an eighth for bulk writes. Other writes wait, and clients take turns"},
    {"raft.uncommitted_bytes_max", size_value{AT(raft.uncommitted_bytes_max), 1 * mib, 4 * gib},
     "Maximum bytes of uncommitted entries. Above it, writes wait until their deadline"},
    {"raft.cache_bytes_max", size_value{AT(raft.cache_bytes_max), 1 * mib, 16 * gib},
     "Maximum bytes of recent entries in memory, for followers and until they are applied. Older entries are read from "
     "the log"},
    {"raft.snapshot_compression", without_effect("compression", compression_words),
     "Has no effect, and keeps the files of 0.8.0 valid"},

    {"hotstuff.timeout", duration_value{AT(hotstuff.timeout), ms(50), seconds(10)},
     "A member gives up on a leader that has not committed a write for this long. Use the same on all members, and at "
     "least eight round trips. It doubles with each failure, up to 10s, and halves after a calm minute"},
    {"hotstuff.backup", path_value{AT(hotstuff.backup), 4000},
     "The backup that the first charter names. Only the first start reads it. A member without it gets the data from "
     "the others",
     "none", "", "/var/backups/quorumd.snap"},

    {"storage.segment_bytes", size_value{AT(storage.segment_bytes), 1 * mib, 1 * gib, 4 * kib},
     "Size of one log file. A few are created ahead. A volume below 2GiB lowers the default"},
    {"storage.snapshot_every_bytes", size_value{AT(storage.snapshot_every_bytes), 1 * mib, 1024 * gib},
     "The node takes a snapshot after the log has grown by this much. A state above 128MiB also waits until the log "
     "has grown by twice its size"},
    {"storage.snapshot_every_entries", count_value{AT(storage.snapshot_every_entries), 100, 1'000'000'000'000},
     "The node also takes a snapshot after this many entries, which matters if they are small"},
    {"storage.snapshot_rate", size_value{AT(storage.snapshot_rate), 0, 1024 * gib},
     "Maximum bytes per second for writing or receiving a snapshot. 0B: as fast as the disk allows. Snapshots also "
     "slow down while the log's syncs take longer than usual. Both limits are lifted while disk space or memory is "
     "short, and after the log has grown by three intervals between snapshots"},
    {"storage.snapshot_format", without_effect("format", snapshot_format_words),
     "Has no effect, and keeps the files of 0.8.0 valid. Snapshots are packed under Raft, and plain under HotStuff"},
    {"storage.trailing_entries", count_value{AT(storage.trailing_entries), 0, 100'000'000},
     "Number of entries before a snapshot that stay in the log. A follower that was away briefly then needs no "
     "snapshot"},
    {"storage.trailing_bytes", size_value{AT(storage.trailing_bytes), 0, 1024 * gib},
     "Maximum disk space of these entries. None are kept while the volume is full"},
    {"storage.reserve_bytes", size_value{AT(storage.reserve_bytes), 1 * mib, 1024 * gib},
     "Disk space that is kept for a full volume, on which votes, deletes and compaction continue. One segment of it is "
     "for the log, and the rest for a snapshot, which frees log files. At least one segment. A volume below 2GiB "
     "lowers the default"},
    {"storage.quota_bytes", size_value{AT(storage.quota_bytes), 0, 1024 * gib},
     "Approximate maximum memory of the store. Above it, puts are refused; deletes and compaction continue. 0B: no "
     "limit. Set the same value on every member. It only applies when the cluster is created; `quorumd settings` shows "
     "and changes it later"},

    {"storage.consistency_check", duration_value{AT(storage.consistency_check), ms(0), std::chrono::hours(24)},
     "Interval of the check that compares the hash of this member's state with the other members'. A member whose "
     "state differs from the majority's raises the alarm CORRUPT and stops serving. 0s: never; otherwise at least 1s"},

    {"history.keep_revisions", count_value{AT(history.keep_revisions), 0, 1'000'000'000'000},
     "Number of old revisions that stay readable. Older ones are compacted, even if a watch needs them. 0: as many as "
     "history.bytes_max allows. Set the same value on every member. It only applies when the cluster is created; "
     "`quorumd settings` shows and changes it later"},
    {"history.bytes_max", size_value{AT(history.bytes_max), 1 * mib, 1024 * gib},
     "Maximum memory of old revisions. Above it, the oldest are compacted. At most half of storage.quota_bytes. "
     "Applies to the whole cluster, like keep_revisions"},
    {"history.keep_for", duration_value{AT(history.keep_for), ms(0), std::chrono::hours(87'600)},
     "Maximum age of old revisions. Older ones are compacted, even if the two limits above would keep them. 0s: no "
     "limit; otherwise at least 1s. Applies to the whole cluster, like keep_revisions"},
    {"history.compact_every", duration_value{AT(history.compact_every), ms(0), seconds(86'400)},
     "While this node leads, it applies history.keep_revisions only at this interval, as etcd does. 0s: all the time"},
    {"history.deletion_grace", duration_value{AT(history.deletion_grace), ms(0), seconds(604'800)},
     "While this node leads, automatic compaction spares the state before a mass deletion for this time, so that "
     "`undo` can restore it. That ends when the quota is nearly used. 0s: never"},
    {"history.pinned_bytes_max", size_value{AT(history.pinned_bytes_max), 1 * mib, 1024 * gib},
     "An `export`, or a large answer of etcd's API, keeps its revision readable on the node that serves it. This "
     "limits how much the history may grow meanwhile. Above it, the export fails as compacted"},

    {"runtime.loops", count_value{AT(runtime.loops), 0, 64},
     "Number of threads for network and state. 0: half the CPUs that affinity and CPU quota allow, at least 1 "
     "and at most 8"},
    {"runtime.memory_bytes", size_value{AT(runtime.memory_bytes), 0, 16'384 * gib},
     "Memory limit of this node. It lowers the defaults of quota, history and queues, and puts are refused before the "
     "data outgrows it. 0B: the limit of the cgroup, if there is one; otherwise at least 32MiB"},

    {"limits.clients_max", count_value{AT(limits.clients_max), 0, 100'000},
     "Maximum number of client connections. 0: as many as the limit of open files allows besides the log, snapshots "
     "and members, up to 20,000. A higher value is reduced to what that limit allows"},
    {"limits.request_bytes_max", size_value{AT(limits.request_bytes_max), 1 * kib, 10 * mib},
     "Maximum bytes of keys and values in one request. At most half a segment. Requests above the default work once "
     "all members support them"},
    {"limits.txn_operations_max", count_value{AT(limits.txn_operations_max), 1, 16'384},
     "Maximum number of compares or operations in one list of a transaction. Lists above the default work once all "
     "members support them"},
    {"limits.inflight_requests_max", count_value{AT(limits.inflight_requests_max), 1, 10'000'000},
     "Maximum number of pending requests on this node. Further ones get the error `overloaded`"},
    {"limits.inflight_per_client_max", count_value{AT(limits.inflight_per_client_max), 1, 1'000'000},
     "Maximum number of pending requests on one connection. Further ones get the error `overloaded`"},
    {"limits.streams_per_connection_max", count_value{AT(limits.streams_per_connection_max), 16, 1'000'000},
     "Maximum number of HTTP/2 streams on one connection. Each call of etcd's API uses one; further calls wait in the "
     "client. Long calls (Watch, LeaseKeepAlive, Lock, Campaign, Observe) may use seven eighths of them and are "
     "refused above that, so that a put always finds a stream"},
    {"limits.peer_queue_bytes_max", size_value{AT(limits.peer_queue_bytes_max), 1 * mib, 4 * gib},
     "Maximum bytes queued for one member. A full queue pauses replication to it"},
    {"limits.client_queue_bytes_max", size_value{AT(limits.client_queue_bytes_max), 1 * mib, 1 * gib},
     "Maximum memory of one client: half for its pending requests, and half for replies that it has not read. Above "
     "it, the node reads nothing more from the client and creates no large reply"},
    {"limits.client_queues_bytes_max", size_value{AT(limits.client_queues_bytes_max), 4 * mib, 64 * gib},
     "The same limit for all clients together. When it is nearly reached, clients that have read nothing for a second "
     "are disconnected"},
    {"limits.sorted_answer_bytes_max", size_value{AT(limits.sorted_answer_bytes_max), 1 * mib, 2 * gib},
     "Maximum size of an answer to etcd's clients that is sorted by anything but the key. Each megabyte of it needs a "
     "few passes over the whole range. Answers in the order of keys have no such limit"},
    {"limits.watches_bytes_max", size_value{AT(limits.watches_bytes_max), 1 * mib, 64 * gib},
     "Maximum memory of all watches of etcd's API on this node. A watch needs 512 bytes and its keys. Above the limit, "
     "new watches are refused with a reason"},
    {"limits.handshake_timeout", duration_value{AT(limits.handshake_timeout), ms(100), seconds(600)},
     "Time limit for the handshake of a new connection, and for a client's first request"},

    {"requests.timeout_default", duration_value{AT(requests.timeout_default), ms(1), seconds(3600)},
     "Deadline of requests that have none"},
    {"requests.timeout_max", duration_value{AT(requests.timeout_max), ms(1), seconds(3600)},
     "Maximum deadline. Longer ones are reduced to it"},

    {"etcd.version", name_value{AT(etcd.version)},
     "The version of etcd that this node reports, from 3.4.0 on. Some clients check it before they use newer features"},
    {"etcd.watch_progress_every", duration_value{AT(etcd.watch_progress_every), ms(100), seconds(86'400)},
     "Interval of progress notifications to watches that ask for progress_notify and have no events. It varies by up "
     "to a tenth, so that not all are sent at once"},
    {"http.cors_origins",
     list_value{AT(http.cors_origins), "an origin, such as https://console.example, or *", "[https://console.example]",
                true},
     "Origins of web pages that may call etcd's API in JSON and read the answers: *, or origins like "
     "https://console.example. Pages from other origins may not"},
    {"http.host_whitelist",
     list_value{AT(http.host_whitelist), "a host's name or address without its port, or *", "[db.example]", true},
     "Host names, without port, that HTTP requests other than gRPC may use for this node. Empty: any. This blocks web "
     "pages whose own host name was pointed at this node"},
    {"http.pprof", CHOICE(http.pprof, "switch", switch_words),
     "Serves profiles of this process under /debug/pprof/ on the client port, to every client that reaches it. "
     "listen.metrics and the admin socket need no such setting"},

    {"keyspaces.ports", list_value{AT(keyspaces.ports), "NAME=URL", "[blue=http://127.0.0.1:2479]", true},
     "Further addresses for clients, each for one keyspace, as NAME=URL. Use the same port on every member. Those with "
     "`https://` follow tls.clients"},
    {"keyspaces.domains", list_value{AT(keyspaces.domains), "a host name", "[n1.example, n2.example, n3.example]"},
     "Host names under which the TLS server name selects a keyspace: with n1.example, blue.n1.example selects blue. "
     "List the advertised client hosts of all members"},
    {"keyspaces.default_closed", CHOICE(keyspaces.default_closed, "switch", switch_words),
     "Closes the keyspace `default` to unlisted clients while its authentication is off. They still get health and "
     "metrics. Set it on every member of a cluster with tenants"},
    {"keyspaces.default_certificates",
     list_value{AT(keyspaces.default_certificates), "a name in a certificate", "[ann, backup]", true},
     "The names of the client certificates that a closed `default` admits"},
    {"keyspaces.groups", count_value{AT(keyspaces.groups), 0, 16},
     "The number of Raft groups that the keyspaces share. The member that takes the first `keyspace create` sets it "
     "for good. 0: one for each of its runtime.loops"},

    {"link.endpoints",
     list_value{AT(link.endpoints), "HOST:PORT", "[centre1.example:2379, centre2.example:2379]", true},
     "The client ports of the centre. The site dials only these"},
    {"link.reads", list_value{AT(link.reads), "a prefix of keys, without spaces and commas", "[config/]", true},
     "Prefixes whose source is the centre. This cluster gets a read-only copy of each"},
    {"link.writes", list_value{AT(link.writes), "a prefix of keys, without spaces and commas", "[site/s17/]", true},
     "Prefixes whose source is this cluster. The centre gets a read-only copy of each"},
    {"link.ca", path_value{AT(link.ca), 4000},
     "The CAs, in PEM, that issue the certificates of the centre's client ports. With it the link uses TLS", "none", "",
     "/etc/quorumd/link/ca.crt"},
    {"link.cert", path_value{AT(link.cert), 4000}, "The certificate, in PEM, of this site's user at the centre", "none",
     "", "/etc/quorumd/link/s17.crt"},
    {"link.key", path_value{AT(link.key), 4000}, "The private key of link.cert in PEM, without a passphrase", "none",
     "", "/etc/quorumd/link/s17.key"},
    {"link.check_every", duration_value{AT(link.check_every), ms(100), seconds(3600)},
     "The time between two checks of the connection. The other times of the link are multiples of it"},

    {"admin.users", list_value{.at = AT(admin.users), .colons = true},
     "Users, by name or number, that may use the admin socket besides root and the daemon's own user. `ann:read` "
     "changes nothing, and `ann:operate` changes no keys and no users"},
    {"admin.groups", list_value{.at = AT(admin.groups), .colons = true},
     "Groups whose members may use the admin socket, with the same levels"},

    {"log.level", CHOICE(log.level, "level", level_words), "Minimum level of log messages. They go to standard error"},
    {"log.format", CHOICE(log.format, "format", log_format_words),
     "With json, each line is an object with the event's name and its fields"},
    {"log.slow_request", duration_value{AT(log.slow_request), ms(0), seconds(3600)},
     "A request that takes this long is logged with its client, its keys and its slowest stage. 0s: none is"},

    {"shutdown.grace", duration_value{AT(shutdown.grace), ms(100), seconds(600)},
     "Time limit for a stop, in which the node hands over leadership and finishes pending requests"},
};
#undef AT
#undef CHOICE

struct section_spec {
  std::string_view name;
  std::string_view meaning;
};

constexpr std::array sections{
    section_spec{"node", "This node"},
    section_spec{"cluster", "The node's cluster"},
    section_spec{"listen", "Addresses and sockets of this node"},
    section_spec{"advertise", "Addresses that others use, if they differ from the ones above"},
    section_spec{"tls", "Encryption and certificates. The node reads changed files again while it runs"},
    section_spec{"auth", "Log-ins and tokens. 'quorumd auth enable' switches authentication on"},
    section_spec{"audit", "A record of log-ins, refusals, and changes of users, members, certificates and settings"},
    section_spec{"raft", "Timing and limits of replication. Use the same timing on every member"},
    section_spec{"hotstuff", "HotStuff, if cluster.protocol chooses it"},
    section_spec{"storage", "Log, snapshots and quota"},
    section_spec{"history", "Old revisions"},
    section_spec{"runtime", "Threads"},
    section_spec{"limits", "Limits of queues and connections"},
    section_spec{"requests", "Deadlines"},
    section_spec{"etcd", "etcd's API"},
    section_spec{"http", "HTTP"},
    section_spec{"keyspaces", "The addresses that select a keyspace"},
    section_spec{"link", "A site's link to its centre. Use the same on every member of the site. It can be reloaded"},
    section_spec{"admin", "Access to the admin socket"},
    section_spec{"log", "Logging"},
    section_spec{"shutdown", "Shutdown"},
};

} // namespace

std::span<const key_spec> table() {
  return key_specs;
}

const key_spec* find_key(std::string_view path) {
  const auto found =
      std::find_if(std::begin(key_specs), std::end(key_specs), [&](const key_spec& k) { return k.path == path; });
  return found == std::end(key_specs) ? nullptr : &*found;
}

const key_spec& nearest_key(std::string_view path) {
  // Also compares the last word alone, because a key may be in the wrong section.
  const std::string_view shortened = path.substr(0, 128);
  const std::string_view leaf = shortened.substr(shortened.rfind('.') + 1);
  const auto distance = [&](const key_spec& k) {
    return std::min(edit_distance(shortened, k.path), edit_distance(leaf, k.leaf()) + 1);
  };
  return *std::min_element(std::begin(key_specs), std::end(key_specs),
                           [&](const key_spec& a, const key_spec& b) { return distance(a) < distance(b); });
}

bool is_section(std::string_view name) {
  return std::any_of(sections.begin(), sections.end(), [&](const section_spec& s) { return s.name == name; });
}

std::string_view nearest_section(std::string_view name) {
  const std::string_view shortened = name.substr(0, 128);
  return std::min_element(sections.begin(), sections.end(),
                          [&](const section_spec& a, const section_spec& b) {
                            return edit_distance(shortened, a.name) < edit_distance(shortened, b.name);
                          })
      ->name;
}

std::string_view section_meaning(std::string_view name) {
  const auto found =
      std::find_if(sections.begin(), sections.end(), [&](const section_spec& s) { return s.name == name; });
  return found == sections.end() ? std::string_view{} : found->meaning;
}

} // namespace quorumd::config
