#include "config/validate.hpp"

#include "config/identity.hpp"
#include "config/values.hpp"
#include "consensus/types/capacity.hpp"
#include "consensus/types/copy_prefix.hpp"
#include "consensus/types/number.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <format>
#include <map>
#include <string_view>
#include <system_error>
#include <utility>

namespace quorumd::config {
namespace {

using std::chrono::milliseconds;

bool can_be_dialed(const address& a) {
  return a.port != 0 || a.is_socket();
}

/// After its first start, a member may have moved away from its address in cluster.members.
bool has_started(const settings& s) {
  std::error_code ignored;
  return !s.node.data_dir.empty() && std::filesystem::exists(s.node.data_dir / "identity", ignored);
}

bool collide(const address& a, const address& b) {
  if (a.is_socket() || b.is_socket()) return a == b;
  return a.port == b.port && a.port != 0 && (a.host == b.host || a.wildcard() || b.wildcard());
}

bool is_keyspace_name(std::string_view name) {
  constexpr std::size_t label_max = 63;
  return !name.empty() && name.size() <= label_max && name.front() != '-' && name.back() != '-' &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

/// Checks all rules once.
class checker {
 public:
  checker(const settings& s, const provenance& from, std::vector<mistake>& found)
      : s_(s)
      , from_(from)
      , found_(found) {}

  void run() {
    members();
    protocol();
    if (!s_.cluster.by_charter()) own_member();
    addresses();
    peer_address();
    tls();
    address_lists();
    keyspaces();
    link();
    etcd_version();
    jwt_method();
    jwt_issuers();
    admin_levels("admin.users", s_.admin.users);
    admin_levels("admin.groups", s_.admin.groups);
    timing();
    sizes();
  }

 private:
  /// Adds the error `first key: what`, unless the rule holds or one of its settings already has an error.
  void rule(bool holds, std::initializer_list<std::string_view> keys, const std::string& what) {
    if (holds || from_.any_bad(keys)) return;
    found_.push_back(mistake_about(from_.culprit(keys), *keys.begin(), what));
  }

  void members() {
    const auto& all = s_.cluster.members;
    for (std::size_t i = 0; i < all.size(); ++i) {
      const std::string path = "cluster.members." + all[i].name;
      rule(all.size() == 1 || can_be_dialed(all[i].peer), {path},
           std::format("expected a port from 1 to 65535, because other members dial it, got {}", all[i].peer.text()));
      for (std::size_t j = 0; j < i; ++j) {
        rule(all[i].peer != all[j].peer, {path},
             std::format("expected an address of its own, got that of {}, {}", all[j].name, all[j].peer.text()));
        rule(node_id_of(s_.cluster.name, all[i].name) != node_id_of(s_.cluster.name, all[j].name),
             {path, "cluster.name"}, std::format("expected another name: its id equals that of {}", all[j].name));
      }
    }
    rule(all.size() <= members_max, {"cluster.members"},
         std::format("expected at most {} members, got {}", members_max, all.size()));
    witnesses();
  }

  /// With only one member that stores data, the loss of that member loses the cluster, even if others vote.
  void witnesses() {
    const auto& all = s_.cluster.members;
    const auto first = std::find_if(all.begin(), all.end(), [](const member& m) { return m.witness; });
    if (first == all.end()) return;
    const auto with_data = std::count_if(all.begin(), all.end(), [](const member& m) { return !m.witness; });
    rule(with_data >= 2, {"cluster.members." + first->name, "cluster.members"},
         std::format("expected at least two members that store data besides a witness, which only votes, got {}",
                     with_data));
  }

  /// A key of the other protocol would have no effect.
  void protocol() {
    static constexpr std::array<std::pair<std::string_view, std::string_view>, 8> of_raft{{
        {"cluster.name cluster.members cluster.join cluster.auto_join cluster.peer_urls advertise.peer "
         "advertise.more_peers",
         "the charter names the cluster and its members"},
        {"cluster.enforce_settings history.keep_revisions history.bytes_max storage.quota_bytes "
         "storage.snapshot_every_bytes",
         "the charter has the settings"},
        {"history.keep_for history.compact_every history.deletion_grace storage.snapshot_every_entries "
         "storage.trailing_ "
         "storage.consistency_check",
         "HotStuff does not offer it"},
        {"tls.member tls.trust_unknown_members listen.more_peers",
         "members always use TLS, with the keys of the charter"},
        {"raft.", "see hotstuff.timeout"},
        {"auth.", "there are no users, and each member admits its clients by their certificates"},
        {"keyspaces.", "a HotStuff cluster has only one keyspace"},
        {"link.", "a HotStuff cluster can be a centre, but not a site"},
    }};
    const bool by_charter = s_.cluster.by_charter();
    rule(!by_charter || !s_.cluster.charter.empty(), {"cluster.protocol", "cluster.charter"},
         "expected cluster.charter beside it, got none");
    for (const auto& [key, where] : from_.given) {
      if (key.starts_with("cluster.members.")) continue;
      rule(by_charter || (key != "cluster.charter" && !key.starts_with("hotstuff.")), {key, "cluster.protocol"},
           "expected cluster.protocol=hotstuff beside it");
      for (const auto& [keys, why] : of_raft)
        rule(!by_charter || std::ranges::none_of(parts_of(keys, ' '),
                                                 [&name = key](std::string_view k) { return name.starts_with(k); }),
             {key}, std::format("expected no such key with cluster.protocol=hotstuff: {}", why));
    }
  }

  void own_member() {
    const bool proves_members = s_.tls.members == tls_use::required &&
                                s_.tls.member_checks == tls_settings().member_checks && !s_.tls.member_names.empty();
    rule(!s_.cluster.auto_join || proves_members, {"cluster.auto_join", "tls.members", "tls.member_checks"},
         "expected tls.members=required, tls.member_checks=all and tls.member_names beside it. Otherwise a user could "
         "join with a certificate of the same CA");
    if (s_.cluster.joins()) {
      rule(s_.cluster.members.empty(), {"cluster.join", "cluster.members"},
           "expected no cluster.members, because the cluster that this node joins knows its members");
      return;
    }
    if (s_.cluster.auto_join)
      return rule(!s_.advertise.peer.wildcard(), {"cluster.auto_join", "advertise.peer", "cluster.members"},
                  "expected this node's address in cluster.members or in advertise.peer");
    std::string names;
    for (const member& m : s_.cluster.members) names.append(names.empty() ? "" : ", ").append(m.name);
    rule(s_.own_member() != nullptr, {"node.name", "cluster.members"},
         std::format("expected one of cluster.members ({}), got {}", names, in_quotes(s_.node.name)));
  }

  void addresses() {
    const address& peer = s_.listen.peer;
    const address& client = s_.listen.client;
    rule(s_.cluster.join.host.empty() || can_be_dialed(s_.cluster.join), {"cluster.join"},
         std::format("expected a port from 1 to 65535, got {}", s_.cluster.join.text()));
    rule(!collide(peer, client), {"listen.client", "listen.peer"},
         std::format("expected another port than listen.peer's, got {} for {}", client.text(), peer.text()));
    for (const auto& [more, key] :
         {std::pair(&s_.listen.metrics, "listen.metrics"), std::pair(&s_.listen.client_plain, "listen.client_plain")}) {
      if (more->host.empty()) continue;
      for (const auto& [other, path] : {std::pair(&peer, "listen.peer"), std::pair(&client, "listen.client"),
                                        std::pair(&s_.listen.metrics, "listen.metrics")}) {
        if (other == more || other->host.empty()) continue;
        rule(!collide(*more, *other), {key, path},
             std::format("expected another port than {}'s, got {}", path, more->text()));
      }
    }
    const bool others = s_.cluster.members.size() > 1 || s_.cluster.joins() || s_.cluster.by_charter();
    rule(!others || !s_.advertise.client.wildcard(), {"listen.client", "advertise.client", "cluster.members"},
         std::format("expected an address that clients can dial, got {}, which means every interface: say in "
                     "advertise.client what clients are to dial",
                     client.text()));
  }

  /// The other members connect to the address in cluster.members. Only for literal addresses can this check that the
  /// node listens there.
  void peer_address() {
    const member* self = s_.own_member();
    if (self == nullptr || from_.any_bad({"node.name", "cluster.members"}) || has_started(s_)) return;
    const std::string path = "cluster.members." + self->name;
    if (from_.given.contains("advertise.peer")) {
      rule(s_.advertise.peer == self->peer, {"advertise.peer", path},
           std::format("expected {}'s address in cluster.members, {}, got {}: the other members use the former",
                       self->name, self->peer.text(), s_.advertise.peer.text()));
      return;
    }
    const address& bound = s_.listen.peer;
    rule(may_lead_to(self->peer, bound), {"listen.peer", path},
         std::format("expected {}'s address in cluster.members, {}, got {}: if that is on purpose, set advertise.peer "
                     "to the former",
                     self->name, self->peer.text(), bound.text()));
  }

  void tls() {
    const tls_settings& t = s_.tls;
    const std::string_view user = t.clients != tls_use::off   ? "tls.clients"
                                  : t.members != tls_use::off ? "tls.members"
                                                              : "tls.metrics";
    const bool members_alone = t.clients == tls_use::off && t.metrics == tls_use::off && !t.member_cert.empty();
    rule(t.member_cert.empty() == t.member_key.empty(), {"tls.member_cert", "tls.member_key"},
         "expected tls.member_cert and tls.member_key, got one of them");
    rule(!t.any() || members_alone || !t.cert.empty(), {user, "tls.cert", "tls.members_by_url"},
         "expected tls.cert and tls.key beside it, got no tls.cert");
    rule(t.cert.empty() == t.key.empty(), {t.cert.empty() ? "tls.key" : "tls.cert", "tls.cert", "tls.key"},
         "expected tls.cert and tls.key, got one of them");
    rule(t.member_client_cert.empty() == t.member_client_key.empty(),
         {"tls.member_client_cert", "tls.member_client_key"},
         "expected tls.member_client_cert and tls.member_client_key, got one of them");
    rule(t.member_names.empty() || t.member_checks != tls_checks::none, {"tls.member_names", "tls.member_checks"},
         "expected no names beside tls.member_checks=none, which verifies no certificate");
    const bool verifies = (t.members != tls_use::off || t.members_by_url) && t.member_checks != tls_checks::none;
    rule(!verifies || !t.ca.empty(), {"tls.members", "tls.ca", "tls.members_by_url"},
         "expected tls.ca beside it, got none: it says which certificates members may have");
    rule(t.client_certs == tls_use::off || !t.ca.empty() || !t.client_ca.empty(), {"tls.client_certs", "tls.client_ca"},
         "expected tls.ca or tls.client_ca beside it, got none: it says which certificates clients may have");
    rule(t.client_names.empty() || t.client_certs == tls_use::required, {"tls.client_names", "tls.client_certs"},
         "expected tls.client_certs=required beside it: clients without a certificate have no name");
    rule(!s_.listen.has_metrics() ? t.metrics == tls_use::off : true, {"tls.metrics", "listen.metrics"},
         "expected listen.metrics beside it, got none");
    if (!s_.listen.has_client_plain()) return;
    rule(t.clients != tls_use::off, {"listen.client_plain", "tls.clients"},
         "expected tls.clients beside it: without it listen.client is plain");
  }

  void keyspaces() {
    // An invitation turns TLS on later. `serve` refuses these keys if the node has none.
    const bool may_be_invited = s_.cluster.joins() && s_.tls.cert.empty();
    const tls_use clients = may_be_invited ? tls_use::required : s_.tls.clients;
    for (const std::string& item : s_.keyspaces.ports) {
      const std::size_t sign = item.find('=');
      const bool has_name = sign != std::string::npos && is_keyspace_name(std::string_view(item).substr(0, sign));
      rule(has_name, {"keyspaces.ports"},
           std::format("expected NAME=URL with a keyspace's name, which is a label of DNS in lower case, got {}",
                       in_quotes(item)));
      if (has_name) url_list("keyspaces.ports", {item.substr(sign + 1)}, "tls.clients", clients);
    }
    for (const std::string& item : s_.keyspaces.domains) {
      const auto read = parse_address(item + ":1");
      rule(read && !read->literal(), {"keyspaces.domains"},
           std::format("expected a host name, got {}", in_quotes(item)));
    }
    rule(s_.keyspaces.domains.empty() || clients != tls_use::off, {"keyspaces.domains", "tls.clients"},
         "expected tls.clients beside it: only a connection with TLS has a server name");
    rule(s_.keyspaces.default_certificates.empty() || s_.keyspaces.default_closed,
         {"keyspaces.default_certificates", "keyspaces.default_closed"},
         "expected keyspaces.default_closed beside it: an open 'default' admits every client");
  }

  void link() {
    const link_settings& l = s_.link;
    std::vector<std::string> all = l.reads;
    all.insert(all.end(), l.writes.begin(), l.writes.end());
    if (const auto of_reads = objection_to_prefixes(l.reads))
      rule(false, {"link.reads"}, of_reads->message());
    else if (const auto of_all = objection_to_prefixes(all))
      rule(false, {"link.writes", "link.reads"}, of_all->message());
    rule(all.empty() || !l.endpoints.empty(), {l.reads.empty() ? "link.writes" : "link.reads", "link.endpoints"},
         "expected link.endpoints beside it, got none");
    rule(!all.empty() || l.endpoints.empty(), {"link.endpoints", "link.reads", "link.writes"},
         "expected link.reads or link.writes beside it, got neither");
    for (const std::string& item : l.endpoints) {
      const auto read = parse_url_or_place(item, !l.ca.empty());
      rule(read.has_value(), {"link.endpoints"}, read.error().what);
      if (!read) continue;
      rule(read->at.port != 0 && !read->at.wildcard(), {"link.endpoints"},
           std::format("expected the host and port of a member of the centre, got {}", in_quotes(item)));
      rule(read->tls == !l.ca.empty(), {"link.endpoints", "link.ca"},
           std::format("expected https:// with link.ca, and http:// without it, got {}", in_quotes(item)));
    }
    rule(l.cert.empty() == l.key.empty(), {l.cert.empty() ? "link.key" : "link.cert", "link.cert", "link.key"},
         "expected link.cert and link.key, got one of them");
    rule(l.cert.empty() || !l.ca.empty(), {"link.cert", "link.ca"},
         "expected link.ca beside it, got none: it says which certificates the centre may have");
  }

  void address_lists() {
    address_list("cluster.join_peers", s_.cluster.join_peers);
    address_list("listen.more_peers", s_.listen.more_peers);
    address_list("advertise.more_peers", s_.advertise.more_peers);
    for (const std::string& item : s_.listen.more_peers)
      if (item.starts_with("https:") || item.starts_with("unixs:"))
        url_list("listen.more_peers", {item}, "tls.members", s_.tls.members);
    url_list("advertise.client_urls", s_.advertise.client_urls, {}, tls_use::required);
    peer_urls();
    url_list("listen.more_clients", s_.listen.more_clients, "tls.clients", s_.tls.clients);
    url_list("listen.more_metrics", s_.listen.more_metrics, "tls.metrics", s_.tls.metrics);
    rule(s_.listen.more_metrics.empty() || s_.listen.has_metrics(), {"listen.more_metrics", "listen.metrics"},
         "expected listen.metrics beside it, got none");
  }

  void address_list(std::string_view key, const std::vector<std::string>& items) {
    for (const std::string& item : items) {
      const auto read = parse_url_or_place(item, false);
      rule(read.has_value(), {key}, read.error().what);
    }
  }

  void peer_urls() {
    constexpr std::size_t urls_bytes_max = 1000; // the log has room for so many
    std::map<std::string, std::size_t> bytes;
    for (const std::string& item : s_.cluster.peer_urls) {
      const std::string name = item.substr(0, item.find('='));
      const auto read = parse_url(item.substr(std::min(name.size() + 1, item.size())));
      rule(read && s_.cluster.find(name) != nullptr, {"cluster.peer_urls", "cluster.members"},
           std::format("expected NAME=URL for a member of cluster.members, got {}", in_quotes(item)));
      if (read) bytes[name] += read->text().size() + 1;
    }
    for (const auto& [name, sum] : bytes)
      rule(sum <= urls_bytes_max, {"cluster.peer_urls"},
           std::format("expected at most {} bytes of URLs for {}", urls_bytes_max, name));
  }

  void url_list(std::string_view key, const std::vector<std::string>& items, const std::string& tls_key, tls_use use) {
    for (const std::string& item : items) {
      const auto read = parse_url(item);
      rule(read.has_value(), {key}, read.error().what);
      rule(!read || !read->tls || use != tls_use::off, {key, tls_key},
           std::format("expected {} beside {}, got off", tls_key, item));
    }
  }

  void etcd_version() {
    const std::string& v = s_.etcd.version;
    const std::size_t dot = v.rfind('.');
    rule(v.starts_with("3.") && dot > 2 && parse_number(v.substr(2, dot - 2)) >= 4U && parse_number(v.substr(dot + 1)),
         {"etcd.version"}, std::format("expected 3.MINOR.PATCH from 3.4.0 on, got {}", in_quotes(v)));
  }

  void jwt_method() {
    rule(s_.auth.token_lifetime >= std::chrono::minutes(1) || !s_.auth.jwt_signing_key.empty(), {"auth.token_lifetime"},
         std::format("expected at least 1m without auth.jwt_signing_key, got {}",
                     format_duration(s_.auth.token_lifetime)));
    rule(s_.auth.bcrypt_cost == 0 || s_.auth.bcrypt_cost >= 4, {"auth.bcrypt_cost"},
         std::format("expected 0, or at least 4, got {}", s_.auth.bcrypt_cost));
    const std::string methods =
        " RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA, HS256, HS384, HS512,";
    rule(methods.contains(" " + s_.auth.jwt_method + ","), {"auth.jwt_method"},
         std::format("expected one of{} got {}", methods, in_quotes(s_.auth.jwt_method)));
  }

  /// An issuer signs the tokens of all its services with the same keys, and often those of all its tenants.
  void jwt_issuers() {
    const auth_settings& a = s_.auth;
    rule(!a.jwt_user_claims.empty(), {"auth.jwt_user_claims"}, "expected at least one claim, such as [sub], got none");
    if (a.jwt_jwks_file.empty()) return;
    rule(!a.jwt_audiences.empty(), {"auth.jwt_jwks_file", "auth.jwt_audiences"},
         "expected auth.jwt_audiences beside it, such as [quorumd], so that tokens for other services cannot log in");
    rule(!a.jwt_issuers.empty(), {"auth.jwt_jwks_file", "auth.jwt_issuers"},
         "expected auth.jwt_issuers beside it, with the claim 'iss' of the issuer's tokens");
  }

  void admin_levels(std::string_view key, const std::vector<std::string>& items) {
    for (const std::string& item : items) {
      const std::string level = item.substr(std::min(item.find(':'), item.size()));
      rule(level.empty() || level == ":read" || level == ":operate" || level == ":all", {key},
           std::format("expected NAME, NAME:read, NAME:operate or NAME:all, got {}", in_quotes(item)));
    }
  }

  void timing() {
    const raft_settings& r = s_.raft;
    multiple_of_tick("raft.heartbeat", r.heartbeat);
    multiple_of_tick("raft.election_timeout", r.election_timeout);
    multiple_of_tick("raft.disk_stall", r.disk_stall);
    rule(r.election_timeout > 2 * r.heartbeat, {"raft.election_timeout", "raft.heartbeat"},
         std::format("expected more than twice raft.heartbeat, which is {}, got {}", format_duration(r.heartbeat),
                     format_duration(r.election_timeout)));
    rule(r.patience_min <= r.patience_max, {"raft.patience_min", "raft.patience_max"},
         std::format("expected at most raft.patience_max, which is {}, got {}", format_duration(r.patience_max),
                     format_duration(r.patience_min)));
    multiple_of_tick("raft.read_lease", r.read_lease);
    rule(r.read_lease.count() == 0 || (r.read_lease > 2 * r.heartbeat && r.read_lease <= r.election_timeout),
         {"raft.read_lease", "raft.heartbeat", "raft.election_timeout"},
         std::format("expected 0s, or more than twice raft.heartbeat, which is {}, and at most raft.election_timeout, "
                     "which is {}, got {}",
                     format_duration(r.heartbeat), format_duration(r.election_timeout), format_duration(r.read_lease)));
    rule(s_.requests.timeout_default <= s_.requests.timeout_max, {"requests.timeout_default", "requests.timeout_max"},
         std::format("expected at most requests.timeout_max, which is {}, got {}",
                     format_duration(s_.requests.timeout_max), format_duration(s_.requests.timeout_default)));
  }

  void multiple_of_tick(std::string_view key, milliseconds value) {
    const milliseconds tick = s_.raft.tick;
    rule(tick.count() > 0 && value.count() % tick.count() == 0, {key, "raft.tick"},
         std::format("expected a multiple of raft.tick, which is {}, got {}", format_duration(tick),
                     format_duration(value)));
  }

  void sizes() {
    const raft_settings& r = s_.raft;
    const storage_settings& st = s_.storage;
    const limits_settings& l = s_.limits;
    at_most("raft.append_bytes_max", r.append_bytes_max, "raft.inflight_bytes_max", r.inflight_bytes_max);
    rule(s_.storage.consistency_check.count() == 0 || s_.storage.consistency_check >= std::chrono::seconds(1),
         {"storage.consistency_check"},
         std::format("expected 0s, or at least 1s, got {}", format_duration(s_.storage.consistency_check)));
    rule(s_.history.keep_for.count() == 0 || s_.history.keep_for >= std::chrono::seconds(1), {"history.keep_for"},
         std::format("expected 0s, or at least 1s, got {}", format_duration(s_.history.keep_for)));
    rule(s_.runtime.memory_bytes == 0 || s_.runtime.memory_bytes >= 32 * mib, {"runtime.memory_bytes"},
         std::format("expected 0B or at least 32MiB, got {}", format_size(s_.runtime.memory_bytes)));
    rule(st.quota_bytes == 0 || s_.history.bytes_max <= st.quota_bytes / 2,
         {"history.bytes_max", "storage.quota_bytes"},
         std::format("expected at most half of storage.quota_bytes, which is {}, got {}", format_size(st.quota_bytes),
                     format_size(s_.history.bytes_max)));
    at_most("limits.request_bytes_max", l.request_bytes_max, "raft.uncommitted_bytes_max", r.uncommitted_bytes_max);
    at_most("limits.request_bytes_max", l.request_bytes_max, "limits.peer_queue_bytes_max", l.peer_queue_bytes_max);
    at_most("limits.request_bytes_max", l.request_bytes_max, "limits.client_queue_bytes_max", l.client_queue_bytes_max);
    at_most("limits.client_queue_bytes_max", l.client_queue_bytes_max, "limits.client_queues_bytes_max",
            l.client_queues_bytes_max);
    at_most("storage.segment_bytes", st.segment_bytes, "storage.snapshot_every_bytes", st.snapshot_every_bytes);
    at_most("storage.segment_bytes", st.segment_bytes, "storage.reserve_bytes", st.reserve_bytes);
    rule(l.request_bytes_max <= st.segment_bytes / 2, {"limits.request_bytes_max", "storage.segment_bytes"},
         std::format("expected at most half of storage.segment_bytes, which is {}, got {}",
                     format_size(st.segment_bytes), format_size(l.request_bytes_max)));
    rule(l.inflight_per_client_max <= l.inflight_requests_max,
         {"limits.inflight_per_client_max", "limits.inflight_requests_max"},
         std::format("expected at most limits.inflight_requests_max, which is {}, got {}", l.inflight_requests_max,
                     l.inflight_per_client_max));
  }

  void at_most(std::string_view key, std::uint64_t value, std::string_view bound_key, std::uint64_t bound) {
    rule(value <= bound, {key, bound_key},
         std::format("expected at most {}, which is {}, got {}", bound_key, format_size(bound), format_size(value)));
  }

  const settings& s_;
  const provenance& from_;
  std::vector<mistake>& found_;
};

/// The example file of versions before 0.6.0 spells out every default, and the package installed it. Such a line is no
/// choice, and these buffers would outgrow a small container or volume.
provenance without_copied_defaults(const settings& s, provenance from) {
  const settings usual;
  const auto forget = [&](std::string_view key, auto section, auto size) {
    const auto given = from.given.find(key);
    const bool is_in_file = given != from.given.end() && given->second.line != 0;
    if (is_in_file && s.*section.*size == usual.*section.*size) from.given.erase(given);
  };
  forget("history.pinned_bytes_max", &settings::history, &history_settings::pinned_bytes_max);
  forget("auth.bcrypt_cost", &settings::auth, &auth_settings::bcrypt_cost);
  forget("storage.segment_bytes", &settings::storage, &storage_settings::segment_bytes);
  forget("storage.reserve_bytes", &settings::storage, &storage_settings::reserve_bytes);
  forget("storage.snapshot_every_bytes", &settings::storage, &storage_settings::snapshot_every_bytes);
  forget("storage.trailing_bytes", &settings::storage, &storage_settings::trailing_bytes);
  forget("raft.cache_bytes_max", &settings::raft, &raft_settings::cache_bytes_max);
  forget("raft.uncommitted_bytes_max", &settings::raft, &raft_settings::uncommitted_bytes_max);
  forget("limits.peer_queue_bytes_max", &settings::limits, &limits_settings::peer_queue_bytes_max);
  forget("limits.client_queue_bytes_max", &settings::limits, &limits_settings::client_queue_bytes_max);
  forget("limits.client_queues_bytes_max", &settings::limits, &limits_settings::client_queues_bytes_max);
  forget("limits.watches_bytes_max", &settings::limits, &limits_settings::watches_bytes_max);
  forget("limits.inflight_requests_max", &settings::limits, &limits_settings::inflight_requests_max);
  return from;
}

/// Whether a member runs on another machine, as far as the addresses show it.
bool has_other_machines(const cluster_settings& c) {
  if (!c.join.host.empty()) return !c.join.loopback();
  if (c.joins())
    return std::ranges::any_of(c.join_peers,
                               [](const auto& p) { return !parse_url_or_place(p, false)->at.loopback(); });
  return c.members.size() > 1 &&
         std::any_of(c.members.begin(), c.members.end(), [](const member& m) { return !m.peer.loopback(); });
}

} // namespace

origin provenance::culprit(std::initializer_list<std::string_view> keys) const {
  const origin* first = nullptr;
  const origin* command_line = nullptr;
  for (const std::string_view key : keys) {
    const auto found = given.find(key);
    if (found == given.end()) continue;
    if (first == nullptr) first = &found->second;
    if (found->second.line == 0) command_line = &found->second;
  }
  if (command_line != nullptr) return *command_line;
  return first != nullptr ? *first : nowhere;
}

bool provenance::any_bad(std::initializer_list<std::string_view> keys) const {
  return std::any_of(keys.begin(), keys.end(), [&](std::string_view key) { return bad.contains(key); });
}

void complete(settings& s, const provenance& from) {
  // An event has two values, and must fit into the half for replies.
  if (!from.given.contains("limits.client_queue_bytes_max"))
    s.limits.client_queue_bytes_max = std::max(s.limits.client_queue_bytes_max, 5 * s.limits.request_bytes_max);
  // Files of the first version set one without the other.
  if (!from.given.contains("limits.client_queues_bytes_max"))
    s.limits.client_queues_bytes_max = std::max(s.limits.client_queues_bytes_max, s.limits.client_queue_bytes_max);
  // An operator who chose the timers may know of pauses that no measurement has seen yet.
  const raft_settings usual;
  const bool chosen = s.raft.heartbeat != usual.heartbeat || s.raft.election_timeout != usual.election_timeout;
  if (chosen && !from.given.contains("raft.timing")) s.raft.timing = timing_use::advise;
  if (!from.given.contains("advertise.client")) s.advertise.client = s.listen.client;
  if (from.given.contains("advertise.peer")) return;
  const member* self = s.cluster.find(s.node.name);
  s.advertise.peer = self != nullptr ? self->peer : s.listen.peer;
  if (may_lead_to(s.advertise.peer, s.listen.peer) || !has_started(s)) return;
  s.advertise.peer.port = s.listen.peer.port;
  if (!s.listen.peer.wildcard()) s.advertise.peer.host = s.listen.peer.host;
}

void adjust(settings& s) {
  s.raft.inflight_bytes_max = std::min(s.raft.inflight_bytes_max, s.limits.peer_queue_bytes_max / 2);
  s.raft.append_bytes_max = std::min(s.raft.append_bytes_max, s.raft.inflight_bytes_max);
}

void validate(const settings& s, const provenance& from, std::vector<mistake>& found) {
  checker(s, from, found).run();
}

void fit_to_memory(settings& s, const provenance& from) {
  const std::uint64_t memory = s.runtime.memory_limit();
  if (memory == 0) return;
  const provenance chosen = without_copied_defaults(s, from);
  const auto share = [&](std::uint64_t parts) { return std::max(memory / parts / mib * mib, mib); };
  const auto lower = [&](std::string_view key, std::uint64_t& value, std::uint64_t to, std::uint64_t least = 0) {
    const std::uint64_t fitted = std::max(to, least);
    if (chosen.given.contains(key) || fitted >= value) return false;
    value = fitted;
    return true;
  };
  if (!s.cluster.by_charter()) {
    s.runtime.derived_history = lower("history.bytes_max", s.history.bytes_max, share(16));
    const std::uint64_t quota = std::min(memory / 3 * 2, capacity_of(memory)) / mib * mib;
    s.runtime.derived_quota = lower("storage.quota_bytes", s.storage.quota_bytes, quota, 2 * s.history.bytes_max);
  }
  limits_settings& l = s.limits;
  const std::uint64_t request = l.request_bytes_max;
  lower("history.pinned_bytes_max", s.history.pinned_bytes_max, share(8));
  lower("raft.cache_bytes_max", s.raft.cache_bytes_max, share(32));
  lower("raft.uncommitted_bytes_max", s.raft.uncommitted_bytes_max, share(16), 2 * request);
  const std::uint64_t in_flight = from.given.contains("raft.inflight_bytes_max") ? s.raft.inflight_bytes_max : 0;
  lower("limits.peer_queue_bytes_max", l.peer_queue_bytes_max, share(16), 2 * std::max(request, in_flight));
  lower("limits.client_queue_bytes_max", l.client_queue_bytes_max, share(16), 5 * request);
  lower("limits.client_queues_bytes_max", l.client_queues_bytes_max, share(8),
        std::max(2 * l.client_queue_bytes_max, 4 * mib));
  // scrypt's 32 MiB do not fit beside a full heap. bcrypt takes hardly any memory.
  if (memory < 256 * mib && !chosen.given.contains("auth.bcrypt_cost")) s.auth.bcrypt_cost = 11;
  lower("limits.watches_bytes_max", l.watches_bytes_max, share(16));
  lower("limits.inflight_requests_max", l.inflight_requests_max, memory / (8 * kib), 2 * l.inflight_per_client_max);
}

void fit_to_volume(settings& s, const provenance& from, std::uint64_t volume_bytes) {
  if (volume_bytes == 0) return;
  const provenance chosen = without_copied_defaults(s, from);
  const auto lower = [&](std::string_view key, std::uint64_t& value, std::uint64_t parts, std::uint64_t least) {
    const std::uint64_t fitted = std::max(volume_bytes / parts / mib, (least + mib - 1) / mib) * mib;
    if (!chosen.given.contains(key)) value = std::min(value, fitted);
  };
  storage_settings& st = s.storage;
  lower("storage.segment_bytes", st.segment_bytes, 32, std::max(2 * s.limits.request_bytes_max, mib));
  lower("storage.reserve_bytes", st.reserve_bytes, 16, st.segment_bytes);
  lower("storage.snapshot_every_bytes", st.snapshot_every_bytes, 8, st.segment_bytes);
  lower("storage.trailing_bytes", st.trailing_bytes, 32, mib);
  if (s.cluster.by_charter()) return;
  const std::uint64_t history = s.history.bytes_max; // each snapshot has it
  lower("history.bytes_max", s.history.bytes_max, 8, mib);
  s.runtime.derived_history |= s.history.bytes_max != history;
}

std::string bad_prefixes::message() const {
  const std::string first = in_quotes(culprits.front());
  switch (is) {
  case kind::too_many:
    return std::format("expected at most 16 prefixes, got {}", culprits.size());
  case kind::cannot_be_copied:
    return std::format("expected a prefix of 1 to 128 bytes that does not overlap quorumd-link/, got {}", first);
  case kind::has_separator:
    return std::format("expected a prefix without spaces and commas, got {}", first);
  case kind::overlap:
    return std::format("expected prefixes that do not overlap, because each key has one source, got {} and {}", first,
                       in_quotes(culprits.back()));
  }
  std::unreachable();
}

std::optional<bad_prefixes> objection_to_prefixes(std::span<const std::string> all) {
  using kind = bad_prefixes::kind;
  constexpr std::size_t prefixes_max = 16; // each takes a connection to both clusters
  if (all.size() > prefixes_max) return bad_prefixes{kind::too_many, {all.begin(), all.end()}};
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!can_be_copied(all[i])) return bad_prefixes{kind::cannot_be_copied, {all[i]}};
    if (all[i].find_first_of(" \t\n,") != std::string::npos) return bad_prefixes{kind::has_separator, {all[i]}};
    for (const std::string& earlier : all.first(i))
      if (overlap(earlier, all[i])) return bad_prefixes{kind::overlap, {earlier, all[i]}};
  }
  return std::nullopt;
}

std::vector<std::string> warnings(const settings& s) {
  std::vector<std::string> out;
  if (s.advertise.client.loopback() && has_other_machines(s.cluster))
    out.push_back(
        std::format("clients are told to connect to {}, which only this machine can reach. Set advertise.client to an "
                    "address that clients can reach, and listen.client to one that accepts them",
                    s.advertise.client.text()));
  const tls_settings& t = s.tls;
  // Every client port with TLS needs tls.clients. An invitation sets that key later.
  const bool may_be_invited = s.cluster.joins() && t.cert.empty();
  if (t.client_certs == tls_use::required && t.clients == tls_use::off && !may_be_invited)
    out.emplace_back("tls.client_certs=required keeps no client out, because no client port has TLS. Set "
                     "tls.clients=required");
  if (t.members == tls_use::off) return out;
  if (t.member_checks == tls_checks::none)
    out.emplace_back("with tls.member_checks=none, TLS between members encrypts, but proves nobody's identity. Keep "
                     "listen.peer on a trusted network");
  if (t.member_checks == tls_checks::dialed)
    out.emplace_back("with tls.member_checks=dialed, whoever reaches listen.peer can pose as a member. Keep it on a "
                     "trusted network");
  const bool takes_clients = t.member_checks == tls_checks::given_names || t.member_checks == tls_checks::issuer;
  const bool one_ca = t.client_certs != tls_use::off && (t.client_ca.empty() || t.client_ca == t.ca);
  if (takes_clients && one_ca && t.member_names.empty())
    out.emplace_back(
        "a user's certificate can pose as a member's, because tls.ca issues both. Give users another CA, or "
        "set tls.member_names");
  return out;
}

} // namespace quorumd::config
