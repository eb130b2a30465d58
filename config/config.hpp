#pragma once

#include "config/address.hpp"

#include <boost/system/result.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::config {

inline constexpr std::uint64_t kib = 1024;
inline constexpr std::uint64_t mib = 1024 * kib;
inline constexpr std::uint64_t gib = 1024 * mib;

/// Maximum number of members. Each one costs every write a message.
inline constexpr std::size_t members_max = 15;
/// Maximum length of a Unix socket's path (sun_path without its final zero).
inline constexpr std::size_t socket_path_max = 107;

/// One voter: its name and its address for the other members.
struct member {
  std::string name;
  address peer;
  bool witness = false; ///< votes and stores no data

  /// The member as in the file: its address, followed by `witness` if it is one.
  [[nodiscard]] std::string text() const;
  friend bool operator==(const member&, const member&) = default;
};

enum class log_level : std::uint8_t { trace, debug, info, warn, error };
enum class log_format : std::uint8_t { text, json };
enum class timing_use : std::uint8_t { fixed, advise, measured };
enum class timing_policy : std::uint8_t { constant, learned };

enum class protocol : std::uint8_t { raft, hotstuff };

struct node_settings {
  std::string name; ///< the name of a member
  std::filesystem::path data_dir;
  friend bool operator==(const node_settings&, const node_settings&) = default;
};

struct cluster_settings {
  std::string name;
  std::vector<member> members; ///< in the file's order, with unique names and addresses; empty for a node that joins
  address join = {};           ///< client address of a member of the cluster that this node joins
  std::vector<std::string> join_peers = {}; ///< instead: the addresses that the members have for each other
  bool enforce_settings = false;
  std::vector<std::string> peer_urls = {}; ///< `NAME=URL`
  config::protocol protocol = config::protocol::raft;
  std::filesystem::path charter = {}; ///< with HotStuff, it replaces the name and the members
  /// The cluster that etcd's flags would begin in an empty data directory; empty if they begin none. It has no key.
  std::string founding_name = {};
  bool auto_join = false;

  [[nodiscard]] bool by_charter() const { return protocol == config::protocol::hotstuff; }
  [[nodiscard]] bool joins() const { return !join.host.empty() || !join_peers.empty(); }

  /// The member with that name, or nullptr.
  [[nodiscard]] const member* find(std::string_view member_name) const;
  friend bool operator==(const cluster_settings&, const cluster_settings&) = default;
};

struct listen_settings {
  address peer;
  address client;
  std::filesystem::path admin;                ///< the admin Unix socket, at most socket_path_max bytes
  address metrics;                            ///< for monitoring only; no host: not used
  address client_plain = {};                  ///< for clients without TLS while `client` requires it; no host: not used
  std::vector<std::string> more_peers = {};   ///< addresses or URLs
  std::vector<std::string> more_clients = {}; ///< URLs
  std::vector<std::string> more_metrics = {}; ///< URLs
  [[nodiscard]] bool has_metrics() const { return !metrics.host.empty(); }
  [[nodiscard]] bool has_client_plain() const { return !client_plain.host.empty(); }
  friend bool operator==(const listen_settings&, const listen_settings&) = default;
};

/// The addresses that others use to reach this node. parse() fills in missing ones: `peer` from cluster.members, and
/// `client` from listen.client.
struct advertise_settings {
  address peer;
  address client;
  std::vector<std::string> more_peers = {}; ///< addresses
  std::vector<std::string> client_urls = {};
  friend bool operator==(const advertise_settings&, const advertise_settings&) = default;
};

/// Timers are whole multiples of the tick.
struct raft_settings {
  std::chrono::milliseconds tick{10};
  std::chrono::milliseconds heartbeat{50};
  std::chrono::milliseconds election_timeout{300}; ///< drawn at random from [this, twice this)
  timing_use timing = timing_use::measured;
  config::timing_policy timing_policy = config::timing_policy::constant;
  std::chrono::milliseconds patience_min{100};
  std::chrono::milliseconds patience_max{10'000};
  std::chrono::milliseconds disk_stall{600}; ///< a leader whose disk finishes no write for this long gives way
  std::chrono::milliseconds read_lease{0};   ///< duration of read leases; 0: none
  std::uint64_t append_bytes_max = 256 * kib;
  std::uint64_t inflight_appends_max = 256;
  std::uint64_t inflight_bytes_max = 8 * mib;
  std::uint64_t uncommitted_bytes_max = 64 * mib;
  std::uint64_t cache_bytes_max = 32 * mib;
  friend bool operator==(const raft_settings&, const raft_settings&) = default;
};

struct hotstuff_settings {
  std::chrono::milliseconds timeout{1000};
  std::filesystem::path backup; ///< empty: none

  friend bool operator==(const hotstuff_settings&, const hotstuff_settings&) = default;
};

struct storage_settings {
  std::uint64_t segment_bytes = 64 * mib; ///< a multiple of 4 KiB
  /// Growth of the log between snapshots; the lower of the two limits counts.
  std::uint64_t snapshot_every_bytes = 256 * mib;
  std::uint64_t snapshot_every_entries = 1'000'000; ///< applied entries between snapshots
  std::uint64_t snapshot_rate = 0;                  ///< bytes a second; 0: as fast as the disk and the log allow
  std::uint64_t trailing_entries = 10'000;          ///< entries before a snapshot that stay in the log
  std::uint64_t trailing_bytes = 64 * mib;          ///< their disk space
  std::uint64_t reserve_bytes = 128 * mib;          ///< reserved disk space; when less is free, puts are refused
  std::uint64_t quota_bytes = 4 * gib;              ///< memory of the store, above which puts are refused; 0: no limit
  std::chrono::milliseconds consistency_check{10'000}; ///< interval of comparisons with the other members; 0: never
  friend bool operator==(const storage_settings&, const storage_settings&) = default;
};

struct history_settings {
  std::uint64_t keep_revisions = 0;           ///< older ones are compacted; 0: only bytes_max limits them
  std::uint64_t bytes_max = 256 * mib;        ///< old revisions; above it, the oldest are compacted
  std::chrono::milliseconds keep_for{0};      ///< older revisions are compacted; 0: no limit
  std::uint64_t pinned_bytes_max = 512 * mib; ///< history that is kept for one export
  std::chrono::milliseconds compact_every{0}; ///< the interval at which keep_revisions applies; 0: all the time
  std::chrono::milliseconds deletion_grace = std::chrono::hours(1);
  friend bool operator==(const history_settings&, const history_settings&) = default;
};

struct runtime_settings {
  std::uint64_t loops = 0;        ///< 0: half the processors, at least 1 and at most 8
  std::uint64_t memory_bytes = 0; ///< 0: container_bytes

  // These have no keys.
  std::uint64_t container_bytes = 0; ///< the memory limit of the cgroup at the start; 0: none
  bool derived_quota = false;        ///< storage.quota_bytes follows from the memory limit
  bool derived_history = false;      ///< likewise, history.bytes_max

  /// 0: none.
  [[nodiscard]] std::uint64_t memory_limit() const { return memory_bytes != 0 ? memory_bytes : container_bytes; }
  friend bool operator==(const runtime_settings&, const runtime_settings&) = default;
};

struct limits_settings {
  std::uint64_t clients_max = 0; ///< connections on the client port; 0: what the limit of open files allows
  std::uint64_t request_bytes_max = 1536 * kib;
  std::uint64_t txn_operations_max = 128;
  std::uint64_t inflight_requests_max = 65'536; ///< on this node, for all its clients
  std::uint64_t inflight_per_client_max = 4'096;
  std::uint64_t streams_per_connection_max = 32'768; ///< HTTP/2 streams
  std::uint64_t peer_queue_bytes_max = 64 * mib;
  std::uint64_t client_queue_bytes_max = 16 * mib;
  std::uint64_t client_queues_bytes_max = 256 * mib; ///< for all clients
  std::uint64_t sorted_answer_bytes_max = 64 * mib;  ///< an answer that is not sorted by key
  std::uint64_t watches_bytes_max = 256 * mib;       ///< all watches of etcd's API
  std::chrono::milliseconds handshake_timeout{10'000};
  friend bool operator==(const limits_settings&, const limits_settings&) = default;
};

struct requests_settings {
  std::chrono::milliseconds timeout_default{5'000}; ///< for requests without a deadline
  std::chrono::milliseconds timeout_max{60'000};    ///< longer ones are reduced to this
  friend bool operator==(const requests_settings&, const requests_settings&) = default;
};

/// Settings for etcd's clients.
struct etcd_settings {
  std::string version = "3.5.33"; ///< the version that this node reports
  /// Interval of notifications to watches that ask for progress.
  std::chrono::milliseconds watch_progress_every{600'000};
  friend bool operator==(const etcd_settings&, const etcd_settings&) = default;
};

/// The addresses that select a keyspace. The keyspaces themselves are in the cluster's state.
struct keyspaces_settings {
  std::vector<std::string> ports; ///< `NAME=URL`
  std::vector<std::string> domains;
  bool default_closed = false;
  std::vector<std::string> default_certificates;
  std::uint64_t groups = 0; ///< 0: one for each loop
  friend bool operator==(const keyspaces_settings&, const keyspaces_settings&) = default;
};

/// Settings of HTTP/1.1, and permissions of web pages there.
struct http_settings {
  std::vector<std::string> cors_origins;   ///< web pages that may read answers; `*`: all
  std::vector<std::string> host_whitelist; ///< host names that requests may use; empty: any
  bool pprof = false;                      ///< serves profiles on the client port
  friend bool operator==(const http_settings&, const http_settings&) = default;
};

enum class auto_switch : std::uint8_t { off, on, automatic };

/// How strictly a port asks for TLS or for a certificate.
enum class tls_use : std::uint8_t { off, optional, required };
/// Which name in a client's certificate is its user.
enum class tls_user : std::uint8_t { common_name, alternative_name, none };

/// The checks of a member's certificate, from the strictest to none.
enum class tls_checks : std::uint8_t { all, given_names, issuer, dialed, none };

struct tls_settings {
  tls_use clients = tls_use::off; ///< TLS at listen.client
  tls_use members = tls_use::off; ///< TLS at listen.peer, and to the other members
  tls_use metrics = tls_use::off; ///< TLS at listen.metrics
  std::filesystem::path cert;     ///< empty: none, as in the next ones
  std::filesystem::path key;
  std::filesystem::path ca;
  std::filesystem::path client_ca; ///< empty: `ca`
  std::vector<std::string> crl;
  tls_use client_certs = tls_use::off; ///< certificates of clients
  std::vector<std::string> client_names;
  tls_user client_user = tls_user::common_name;
  std::filesystem::path member_cert; ///< empty: `cert`
  std::filesystem::path member_key;
  std::vector<std::string> member_names;
  std::filesystem::path member_client_cert; ///< empty: `member_cert`
  std::filesystem::path member_client_key;
  tls_checks member_checks = tls_checks::all;
  bool members_by_host = false;
  bool members_by_url = false;
  bool trust_unknown_members = false;
  bool only_v1_3 = false;
  std::vector<std::string> ciphers;

  [[nodiscard]] bool any() const {
    return clients != tls_use::off || members != tls_use::off || metrics != tls_use::off || members_by_url;
  }
  friend bool operator==(const tls_settings&, const tls_settings&) = default;
};

/// Log-ins and tokens. The users themselves are in the cluster's state.
struct auth_settings {
  std::chrono::milliseconds token_lifetime{300'000};
  std::string jwt_method = "RS256";
  std::filesystem::path jwt_signing_key; ///< empty: log-ins get simple tokens
  std::vector<std::string> jwt_keys;
  std::filesystem::path jwt_jwks_file;
  std::vector<std::string> jwt_user_claims{"username"};
  std::vector<std::string> jwt_audiences;
  std::vector<std::string> jwt_issuers;
  bool jwt_check_revision = false;
  auto_switch open_members_and_renewals = auto_switch::off;
  std::uint64_t bcrypt_cost = 0; ///< 0: scrypt
  [[nodiscard]] bool has_jwt() const { return !jwt_signing_key.empty() || !jwt_keys.empty() || !jwt_jwks_file.empty(); }
  friend bool operator==(const auth_settings&, const auth_settings&) = default;
};

struct audit_settings {
  std::filesystem::path file; ///< empty: none
  bool journal = false;
  std::uint64_t daily_bytes_max = std::uint64_t{256} * 1024 * 1024;
  friend bool operator==(const audit_settings&, const audit_settings&) = default;
};

/// The users, besides root and the daemon's own, that may use the admin socket: names or numbers, each with or without
/// `:LEVEL`.
struct admin_settings {
  std::vector<std::string> users;
  std::vector<std::string> groups;
  friend bool operator==(const admin_settings&, const admin_settings&) = default;
};

/// A site's link to its centre.
struct link_settings {
  std::vector<std::string> endpoints;
  std::vector<std::string> reads;
  std::vector<std::string> writes;
  std::filesystem::path ca; ///< empty: without TLS
  std::filesystem::path cert;
  std::filesystem::path key;
  std::chrono::milliseconds check_every{5'000};
  friend bool operator==(const link_settings&, const link_settings&) = default;
};

struct log_settings {
  log_level level = log_level::info;
  log_format format = log_format::text;
  std::chrono::milliseconds slow_request{500}; ///< 0: off
  friend bool operator==(const log_settings&, const log_settings&) = default;
};

struct shutdown_settings {
  std::chrono::milliseconds grace{10'000}; ///< from SIGTERM to exit
  friend bool operator==(const shutdown_settings&, const shutdown_settings&) = default;
};

/// A whole configuration. load(), parse() and single_node() return only checked ones: every value is within its limits
/// and consistent with the others. keys.hpp has the limits, and config/quorumd.example.yaml shows the file's format.
struct settings {
  node_settings node;
  cluster_settings cluster;
  listen_settings listen;
  advertise_settings advertise;
  tls_settings tls;
  auth_settings auth;
  audit_settings audit;
  raft_settings raft;
  hotstuff_settings hotstuff;
  storage_settings storage;
  history_settings history;
  runtime_settings runtime;
  limits_settings limits;
  requests_settings requests;
  etcd_settings etcd;
  http_settings http;
  keyspaces_settings keyspaces;
  link_settings link;
  admin_settings admin;
  log_settings log;
  shutdown_settings shutdown;

  /// This node in cluster.members, or nullptr. A member whose name is its address has no other name yet.
  [[nodiscard]] const member* own_member() const;
  friend bool operator==(const settings&, const settings&) = default;
};

/// One error, with its position.
struct mistake {
  std::string source;     ///< the file's name, a variable's name, or `--set KEY`
  std::size_t line = 0;   ///< from 1; 0: no position
  std::size_t column = 0; ///< from 1
  std::string what;       ///< the expected value and the actual one

  /// `file:line:column: what`, or `--set KEY: what`.
  [[nodiscard]] std::string text() const;
  /// The part before that: `file:line:column`, or `--set KEY`.
  [[nodiscard]] std::string place() const;
  friend bool operator==(const mistake&, const mistake&) = default;
};

/// All errors of a configuration: those of the file by position, then those of the command line.
class mistakes {
 public:
  mistakes() = default;
  explicit mistakes(std::vector<mistake> list)
      : list_(std::move(list)) {}

  [[nodiscard]] const std::vector<mistake>& list() const& { return list_; }
  /// Returns a copy, because result::error() does too. So `for (const mistake& m : r.error().list())` is safe.
  [[nodiscard]] std::vector<mistake> list() && { return std::move(list_); }
  /// One line for each error, with a newline after each.
  [[nodiscard]] std::string text() const;

 private:
  std::vector<mistake> list_;
};
[[noreturn]] void throw_exception_from_error(const mistakes& e, const boost::source_location& where);

template <class T>
using result = boost::system::result<T, mistakes>;

/// The options `--set KEY=VALUE`. The last one for a key counts. Keys are written with dots (`raft.heartbeat=100ms`,
/// `cluster.members.n1=host:2380`), lists with commas (`admin.users=ann,bob`).
using overrides = std::span<const std::string>;

/// The environment as `NAME=VALUE`. The name `QUORUMD_LISTEN_CLIENT` stands for listen.client: section and key in
/// capitals. It overrides the file, and `--set` overrides both. An empty value counts as not set. A variable of this
/// form without a matching key is an error, except those that Kubernetes sets for a service named quorumd
/// (`QUORUMD_SERVICE_…`, `QUORUMD_PORT_…`).
using environment = std::span<const std::string>;
/// The variables in `environ` whose names begin with QUORUMD_.
[[nodiscard]] std::vector<std::string> quorumd_variables(const char* const* all);

/// The text of a file of at most 256 KiB.
[[nodiscard]] result<std::string> read_text(const std::filesystem::path& file);
/// Reads and checks the file. An unreadable file is also an error of the configuration. `container_bytes` is the memory
/// limit that sizes the defaults; 0: none.
[[nodiscard]] result<settings> load(const std::filesystem::path& file, overrides set = {}, environment env = {},
                                    std::uint64_t container_bytes = 0);
/// The same for a text. Errors use `name` as the file's name.
[[nodiscard]] result<settings> parse(std::string_view text, const std::string& name, overrides set = {},
                                     environment env = {}, std::uint64_t container_bytes = 0);
/// A cluster with one member on loopback with the default ports, and its admin socket in the data directory. `serve
/// --data-dir D` uses it if there is no file. The only member is this node at listen.peer, unless `set` or `env` define
/// members.
[[nodiscard]] result<settings> single_node(const std::filesystem::path& data_dir, overrides set = {},
                                           environment env = {}, std::uint64_t container_bytes = 0);

/// The value of a key, and its origin.
struct value_origin {
  std::string path;
  std::string value; ///< as in the file
  std::string from;  ///< `file:line:column`, `QUORUMD_LISTEN_CLIENT`, `--set`, or `default`
};
/// All keys in the order of the example file.
[[nodiscard]] result<std::vector<value_origin>> explain(const std::filesystem::path& file, overrides set = {},
                                                        environment env = {}, std::uint64_t container_bytes = 0);

} // namespace quorumd::config
