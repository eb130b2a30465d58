#include "daemon/server/options.hpp"

#include "config/exit_codes.hpp"
#include "config/host_limits.hpp"
#include "config/identity.hpp"
#include "config/values.hpp"
#include "consensus/storage/data_directory.hpp"
#include "consensus/types/entry.hpp"
#include "daemon/api/auth/keyspace_route.hpp"
#include "daemon/api/http/web_rules.hpp"
#include "daemon/server/invited_files.hpp"
#include "daemon/server/listeners.hpp"

#include <algorithm>
#include <format>
#include <memory>
#include <set>
#include <string>

#include <unistd.h>

namespace quorumd::daemon {
namespace {

std::uint32_t ticks(std::chrono::milliseconds span, std::chrono::milliseconds tick) {
  return static_cast<std::uint32_t>(span / tick);
}

raft::options raft_options_of(const config::raft_settings& r) {
  raft::options o;
  o.election_ticks = ticks(r.election_timeout, r.tick);
  o.heartbeat_ticks = ticks(r.heartbeat, r.tick);
  o.disk_stall_ticks = ticks(r.disk_stall, r.tick);
  o.lease_ticks = ticks(r.read_lease, r.tick);
  o.append_bytes_max = std::min(r.append_bytes_max, 2 * config::mib); // members of every version read such a frame
  o.inflight_appends_max = static_cast<std::uint32_t>(r.inflight_appends_max);
  o.inflight_bytes_max = r.inflight_bytes_max;
  o.uncommitted_bytes_max = r.uncommitted_bytes_max;
  o.cache_bytes_max = r.cache_bytes_max;
  o.backlog_bytes_max = r.cache_bytes_max;
  return o;
}

node::timing_options timing_options_of(const config::raft_settings& r) {
  using client::timing_mode;
  const bool measures = r.timing != config::timing_use::fixed;
  return {.mode = r.timing == config::timing_use::measured ? timing_mode::measured
                  : measures                               ? timing_mode::advise
                                                           : timing_mode::fixed,
          .least = r.patience_min,
          .most = r.patience_max,
          .policy =
              r.timing_policy == config::timing_policy::learned ? &node::learned_margin() : &node::constant_margin()};
}

/// The URLs of the items that begin with the prefix, with commas between them.
std::string urls_after(const std::string& prefix, const std::vector<std::string>& items) {
  std::string urls;
  for (const std::string& item : items)
    if (item.starts_with(prefix))
      urls.append(urls.empty() ? "" : ",").append(config::parse_url(item.substr(prefix.size()))->text());
  return urls;
}

wire::local_identity identity_of(const config::settings& s) {
  wire::local_identity self;
  if (!s.cluster.joins()) {
    const config::member* const own = s.own_member();
    self.cluster = config::cluster_id_of(s.cluster);
    self.id = config::node_id_of(s.cluster.name, own != nullptr ? own->name : s.node.name);
  }
  self.cluster_name = s.cluster.name;
  self.founding_name = s.cluster.founding_name;
  self.name = s.node.name;
  self.client_address = s.advertise.client.text();
  self.client_urls = urls_after("", s.advertise.client_urls);
  self.proof_by_host = s.tls.members_by_host;
  self.trusts_unknown = s.tls.trust_unknown_members;
  self.software = QUORUMD_VERSION;
  for (const config::member& m : s.cluster.members)
    self.members.push_back({config::node_id_of(s.cluster.name, m.name), m.name, m.peer.text(), m.witness,
                            urls_after(m.name + "=", s.cluster.peer_urls)});
  return self;
}

} // namespace

node::node_options node_options_of(const config::settings& s) {
  node::node_options o;
  o.data_dir = s.node.data_dir.string();
  std::error_code unrelated;
  o.admin_socket = std::filesystem::relative(s.listen.admin, s.node.data_dir, unrelated).string();
  o.self = identity_of(s);
  o.group.groups = s.keyspaces.groups != 0 ? s.keyspaces.groups : std::min(loops_of(s), wire::groups_max);
  o.transport.listen = endpoint_of(s.listen.peer);
  for (const std::string& more : s.listen.more_peers) o.transport.listen_also.push_back(endpoint_of(more));
  o.transport.auto_join = s.cluster.auto_join;
  o.transport.heartbeat = s.raft.heartbeat;
  o.transport.handshake_timeout = s.limits.handshake_timeout;
  // The log may have an entry that is larger than today's limit for requests.
  o.transport.queue_bytes_max = s.limits.peer_queue_bytes_max + entry_payload_max;
  o.transport.queue_pause_bytes = s.limits.peer_queue_bytes_max / 2;
  o.wal.segment_bytes = s.storage.segment_bytes;
  o.wal.reserve_bytes = s.storage.reserve_bytes;
  o.wal.start_room_bytes = config::mib;
  if (const std::uint64_t memory = s.runtime.memory_limit(); memory != 0) // a leader's disk may lag behind its majority
    o.wal.queued_bytes_max =
        std::min<std::size_t>(o.wal.queued_bytes_max, std::max(memory / 8, 2 * s.raft.uncommitted_bytes_max));
  // The log can reuse this many segments until the next snapshot.
  o.wal.recycle_keep = s.storage.snapshot_every_bytes / s.storage.segment_bytes + 1;
  o.group.raft = raft_options_of(s.raft);
  o.group.timing = timing_options_of(s.raft);
  o.group.passwords.token_idle_max = s.auth.token_lifetime;
  o.group.gather_max = std::min<coro::duration>(s.raft.heartbeat / 2, std::chrono::milliseconds(25));
  o.group.tick = s.raft.tick;
  o.group.initial = {.keep_revisions = s.history.keep_revisions,
                     .history_bytes_max = s.history.bytes_max,
                     .quota_bytes = s.storage.quota_bytes,
                     .keep_for_ms = static_cast<std::uint64_t>(s.history.keep_for.count())};
  o.group.enforces_settings = s.cluster.enforce_settings;
  o.group.derived = {.quota = s.runtime.derived_quota, .history = s.runtime.derived_history};
  o.memory_bytes = s.runtime.memory_limit();
  o.recovery_threads = std::clamp<std::size_t>(config::this_host().processors, 1, 4); // one thread reads for all
  o.group.compact_every = s.history.compact_every;
  o.group.grace = {
      .length_s =
          static_cast<kv::unix_seconds>(std::chrono::ceil<std::chrono::seconds>(s.history.deletion_grace).count()),
      .stores_bytes_max = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE) / 2)};
  // Each snapshot has the spared history too, and a volume must hold two of them and the log.
  if (const std::uint64_t volume_bytes = config::volume_bytes_of(s.node.data_dir); volume_bytes != 0)
    o.group.grace.volume_bytes_max = volume_bytes / 4;
  o.group.pins.history_bytes_max = s.history.pinned_bytes_max;
  o.group.waiting_max = s.limits.inflight_requests_max;
  // A slow follower may leave twice as much unacknowledged as is on its way to a majority.
  o.group.ahead_bytes_max = s.raft.inflight_bytes_max / 2;
  o.group.bulk_ahead_bytes_max = s.raft.inflight_bytes_max / 8;
  o.group.snapshots.every_bytes = s.storage.snapshot_every_bytes;
  o.group.snapshots.every_entries = s.storage.snapshot_every_entries;
  o.group.snapshots.trailing_entries = s.storage.trailing_entries;
  o.group.snapshots.trailing_bytes = s.storage.trailing_bytes;
  o.group.snapshots.rate = s.storage.snapshot_rate;
  o.group.snapshots.stagger = o.self.id.value();
  o.group.snapshots.uses_tls = uses_tls(s.tls);
  o.group.consistency.every = s.storage.consistency_check;
  return o;
}

node_id member_id(std::string_view cluster, std::string_view name, log_index changed_at) {
  if (!config::valid_name(name) && !coro::parse_peer_address(name)) return {};
  const std::string again = changed_at ? std::format(" {}", changed_at.value()) : ""; // names contain no blanks
  return config::node_id_of(cluster, std::string(name) + again);
}

api::client_port::options client_options_of(const config::settings& s) {
  return {.session = {.timeout_default = s.requests.timeout_default,
                      .timeout_max = s.requests.timeout_max,
                      .inflight_max = s.limits.inflight_per_client_max,
                      .streams_max = static_cast<std::uint32_t>(s.limits.streams_per_connection_max),
                      .queue_bytes_max = s.limits.client_queue_bytes_max,
                      .request_bytes_max = s.limits.request_bytes_max,
                      .txn_operations_max = s.limits.txn_operations_max,
                      .sorted_bytes_max = s.limits.sorted_answer_bytes_max,
                      .handshake_timeout = s.limits.handshake_timeout,
                      .progress_interval = s.etcd.watch_progress_every,
                      .slow_request = s.log.slow_request,
                      .etcd = {s.etcd.version},
                      .web = std::make_shared<const api::web_rules>(
                          api::web_rules{.origins = s.http.cors_origins, .hosts = s.http.host_whitelist}),
                      .profiles = s.http.pprof,
                      .open_members_and_renewals = s.auth.open_members_and_renewals == config::auto_switch::on,
                      .https_clients = s.tls.clients == config::tls_use::required,
                      .https_peers = s.tls.members == config::tls_use::required},
          .clients_max = {}, // depends on the open files: see share_files
          .inflight_max = s.limits.inflight_requests_max,
          .queues_bytes_max = s.limits.client_queues_bytes_max,
          .watches_bytes_max = s.limits.watches_bytes_max};
}

int exit_code_of(const storage::error& e) {
  switch (e.code) {
  case storage::error_code::corrupt:
    return config::exit_code::corruption;
  case storage::error_code::foreign:
  case storage::error_code::locked:
    return config::exit_code::identity;
  case storage::error_code::version:
    return config::exit_code::version;
  case storage::error_code::not_found:
  case storage::error_code::exists:
  case storage::error_code::compacted:
    return config::exit_code::usage;
  default:
    return config::exit_code::disk;
  }
}

std::size_t loops_of(const config::settings& s) {
  if (s.runtime.loops != 0) return s.runtime.loops;
  return std::clamp<std::size_t>(config::this_host().processors / 2, 1, 8);
}

/// Beside two snapshots, the log needs five segments, and room for the stores' growth: as much again, or two segments.
std::uint64_t volume_capacity_of(const config::settings& s) {
  std::error_code failed;
  const std::uint64_t volume = std::filesystem::space(s.node.data_dir, failed).capacity;
  if (failed || volume == 0) return UINT64_MAX;
  const auto beside = [&](std::uint64_t segments) {
    return volume - std::min(volume, segments * s.storage.segment_bytes);
  };
  return std::max({beside(7) / 2, beside(5) / 3, volume / 16});
}

std::size_t crypto_threads_of(const config::settings& s) {
  const std::uint64_t memory = s.runtime.memory_limit();
  const std::uint64_t by_memory = memory == 0 ? UINT64_MAX : memory / (256 * config::mib); // scrypt takes 32 MiB
  return std::clamp<std::size_t>(std::min<std::uint64_t>(config::this_host().processors / 2, by_memory), 1, 4);
}

coro::endpoint endpoint_of(const config::address& a) {
  return {a.host, a.port};
}

bool began_plain(const config::settings& s, storage::file_system& files) {
  const auto mine = storage::read_identity(files, s.node.data_dir.string());
  const auto first = mine ? node::decode_roster(mine->beginning) : std::nullopt;
  if (!first || !first->records.contains(mine->node)) return false;
  const auto own = coro::parse_endpoint(first->records.at(mine->node).address);
  // For a member, etcd's --initial-cluster becomes this list.
  const bool is_listed_plain = std::ranges::count(s.cluster.join_peers, "http://" + s.advertise.peer.text()) != 0;
  return own && std::ranges::any_of(s.listen.more_peers, [&](const std::string& more) {
           const coro::endpoint at = endpoint_of(more);
           // If the listener with TLS has the same port, only the host tells them apart.
           const bool is_first = at.port == own->port && (at.port != s.listen.peer.port || at.host == own->host);
           return at.scheme == coro::scheme::plain && (is_first || is_listed_plain);
         });
}

coro::endpoint endpoint_of(const std::string& item) {
  const config::url u = *config::parse_url_or_place(item, false);
  const bool is_url = item.contains('/');
  return {u.at.host, u.at.port, !is_url ? coro::scheme::unsaid : u.tls ? coro::scheme::tls : coro::scheme::plain};
}

client::member_routes routes_of(const config::settings& s) {
  const bool has_tls = s.tls.clients != config::tls_use::off;
  std::set<std::string> domains;
  for (const std::string& domain : s.keyspaces.domains) domains.insert(api::comparable_host(domain));
  const std::set certificates(s.keyspaces.default_certificates.begin(), s.keyspaces.default_certificates.end());
  client::member_routes r{.domains = {domains.begin(), domains.end()},
                          .asks_certificates = has_tls && s.tls.client_certs != config::tls_use::off,
                          .default_closed = s.keyspaces.default_closed,
                          .default_certificates = {certificates.begin(), certificates.end()}};
  for (const client_listener& l : client_listeners(s))
    if (!l.only_metrics && l.at.port != 0) r.ports.push_back({l.keyspace, l.at.port, has_tls && !l.plain});
  return r;
}

/// Members under a charter do not trust each other, so they wait for no routes.
std::shared_ptr<node::route_table> route_table_of(const config::settings& s) {
  const config::address& at = s.advertise.client;
  const std::string host = at.literal() || at.is_socket() ? std::string() : api::comparable_host(at.host);
  return std::make_shared<node::route_table>(routes_of(s), host, s.cluster.by_charter());
}

bool routes_lack_tls(const config::settings& s) {
  const auto is_secure_port = [](const client_listener& l) { return !l.keyspace.empty() && !l.plain; };
  return s.tls.clients == config::tls_use::off &&
         (!s.keyspaces.domains.empty() || std::ranges::any_of(client_listeners(s), is_secure_port));
}

} // namespace quorumd::daemon
