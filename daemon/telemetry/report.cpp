#include "daemon/telemetry/report.hpp"

#include "consensus/types/number.hpp"
#include "daemon/api/etcd/calls/methods.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/session/call_counts.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <dirent.h>
#include <format>
#include <fstream>
#include <map>
#include <set>
#include <sys/resource.h>
#include <unistd.h>

namespace quorumd::telemetry {
namespace {

using client::metric_unit;

class namer {
 public:
  explicit namer(client::metrics_reply& out)
      : out_(out) {}

  void time(const char* name, const metrics::histogram& h, const std::string& of = {}) {
    out_.distributions.push_back({.name = name, .of = of, .unit = metric_unit::nanoseconds, .values = h});
  }
  void count(const char* name, const metrics::histogram& h, const std::string& of = {}) {
    out_.distributions.push_back({.name = name, .of = of, .unit = metric_unit::count, .values = h});
  }
  void bytes(const char* name, const metrics::histogram& h, const std::string& of = {}) {
    out_.distributions.push_back({.name = name, .of = of, .unit = metric_unit::bytes, .values = h});
  }
  void now(const char* name, std::uint64_t value, const std::string& of = {}) {
    out_.readings.push_back({.name = name, .of = of, .value = value});
  }
  void mailbox(const char* of, const coro::mailbox_metrics& m) {
    time("mailbox.wait", m.waits, of);
    count("mailbox.batch", m.batches, of);
    time("mailbox.lock", m.lock_waits, of);
  }

 private:
  client::metrics_reply& out_;
};

std::string name_of(const wire::local_identity& self, node_id id) {
  const auto m = std::find_if(self.members.begin(), self.members.end(), [id](const auto& o) { return o.id == id; });
  return m == self.members.end() ? std::to_string(id.value()) : m->name;
}

void name_requests(namer& n, const raw_report& r, const wire::local_identity& self) {
  const node::group_metrics& g = r.group;
  n.time("client.receive", r.sessions.receive);
  n.time("put.inbox", g.put.inbox);
  n.time("put.propose", g.put.propose);
  n.time("put.commit", g.put.commit);
  n.time("put.encode", g.put.encode);
  n.time("put.sync", g.put.sync);
  for (const auto& p : g.peers) n.time("peer.acknowledged", p.acknowledged, name_of(self, p.id));
  n.time("put.apply", g.put.apply);
  n.time("put.answer", g.put.answer);
  n.time("client.reply", r.sessions.reply);
  n.time("put.whole", g.put.whole);
  n.time("put.forward", g.put.forward);
  n.time("read.inbox", g.read.inbox);
  n.time("read.round", g.read.round);
  n.time("read.apply", g.read.apply);
  n.time("read.whole", g.read.whole);
}

void name_machinery(namer& n, const raw_report& r, const wire::local_identity& self) {
  const node::group_metrics& g = r.group;
  for (const auto& p : r.peers) n.time("peer.queue", p.queue_waits, name_of(self, p.id));
  for (const auto& p : g.peers) n.time("peer.wire", p.wire, name_of(self, p.id));
  for (const auto& p : g.peers) n.time("peer.sync", p.sync, name_of(self, p.id));
  n.time("follower.hold", g.hold);
  n.time("log.queue", r.log.queue);
  n.time("log.write", r.log.write);
  n.time("log.sync", r.log.sync);
  n.time("log.prepare", r.log.prepare);
  n.time("apply.slice", g.apply_slice);
  n.time("snapshot.slice", g.snapshot_slice);
  n.time("group.turn", g.turn);
  for (const auto& [name, lag] : r.lags) n.time("loop.lag", lag, name);
  n.mailbox("writes", r.mailboxes.writes);
  n.mailbox("reads", r.mailboxes.reads);
  n.mailbox("peers", r.mailboxes.peers);
  n.mailbox("calls", r.mailboxes.calls);
  n.count("client.batch", r.sessions.batch);
  n.count("put.batch", g.put.batch);
  n.count("read.batch", g.read.batch);
  n.count("read.lease", g.read.lease);
  n.count("apply.batch", g.apply_batch);
  n.count("log.batch", r.log.batch_writes);
  n.bytes("log.bytes", r.log.batch_bytes);
  for (const auto& p : r.peers) n.bytes("peer.bytes", p.write_bytes, name_of(self, p.id));
}

void name_calls(namer& n, const api::call_counts& all) {
  using api::call_counts;
  n.now("grpc.received_bytes", all.received_bytes);
  n.now("grpc.sent_bytes", all.sent_bytes);
  for (const auto& [m, took] : all.times) n.time("grpc.handling", took, std::string(api::etcd::path_of(m)));
  for (std::size_t i = 0; i < all.methods.size(); ++i) {
    const call_counts::of_method& m = all.methods[i];
    const std::string path(api::etcd::path_of(static_cast<api::etcd::method>(i)));
    if (m.started == 0 || path.empty()) continue;
    n.now("grpc.started", m.started, path);
    n.now("grpc.received", m.received, path);
    n.now("grpc.sent", m.sent, path);
    for (std::size_t c = 0; c < m.ended.size(); ++c) {
      const std::string code = api::etcd::code_name(c);
      // etcd's dashboard computes with these two series, and shows nothing while one is missing.
      if (m.ended[c] != 0 || code == "OK" || code == "Unknown") n.now("grpc.handled", m.ended[c], path + " " + code);
    }
  }
}

void name_timing(namer& n, const client::timing_report& t) {
  const auto ns = [](std::chrono::microseconds time) { return static_cast<std::uint64_t>(time.count()) * 1000; };
  n.now("raft.patience_ns", ns(t.patience));
  n.now("raft.patience_reason", 1, client::name_of(t.reason));
  if (t.mode == client::timing_mode::fixed) return;
  n.now("raft.advised_patience_ns", ns(t.advised));
  n.now("raft.heartbeat_ns", ns(t.heartbeat));
  n.now("raft.leader_lateness_ns", ns(t.line.largest));
  n.now("raft.false_elections", t.false_elections);
}

void name_age(namer& n, const char* name, std::optional<std::chrono::milliseconds> age, const std::string& of) {
  const auto age_max = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::nanoseconds::max());
  if (age) n.now(name, static_cast<std::uint64_t>(std::min(*age, age_max).count()) * 1'000'000, of);
}

void name_conditions(namer& n, const std::vector<client::condition>& all) {
  std::set<std::string> series; // Prometheus refuses a page that repeats one
  for (const client::condition& c : all)
    series.insert(std::format("{} {} {}", c.code, client::name_of(c.how), c.about()));
  for (const std::string& of : series) n.now("condition", 1, of);
}

/// These readings come last, because a reply omits those beyond client::readings_max.
void name_links(namer& n, const client::links_reply& links) {
  for (const client::link_row& l : links.rows) {
    if (!l.is_copy && !links.runs_link(l)) continue;
    n.now("link.mode", static_cast<std::uint64_t>(l.mode), l.prefix);
    n.now("link.whole", l.whole ? 1 : 0, l.prefix);
    n.now("link.bytes", l.bytes, l.prefix);
    name_age(n, "link.age_ns", l.age, l.prefix);
    if (l.is_copy) n.now("link.size_bytes", l.size_bytes, l.prefix);
    if (l.limit_bytes) n.now("link.limit_bytes", *l.limit_bytes, l.prefix);
  }
  std::map<std::string, std::uint64_t> versions;
  for (const client::site_row& s : links.sites) {
    ++versions[s.version.empty() ? "unknown" : s.version];
    if (s.version.empty()) continue;
    n.now("site.mode", static_cast<std::uint64_t>(s.mode), s.name);
    name_age(n, "site.report_age_ns", s.report_age, s.name);
    name_age(n, "site.read_age_ns", s.read_age, s.name);
    if (s.certificate_expiry_s != 0) n.now("site.certificate_expiry_time_seconds", s.certificate_expiry_s, s.name);
  }
  for (const auto& [version, sites] : versions) n.now("site.versions", sites, version);
}

/// The keyspaces besides `default`. Series for each of thousands would overload a monitoring system.
void name_keyspaces(namer& n, const node::keyspace_totals& all) {
  n.now("keyspaces.count", all.count);
  n.now("keyspaces.keys", all.keys);
  n.now("keyspaces.bytes", all.stored_bytes);
  n.now("keyspaces.leases", all.leases);
  n.now("keyspaces.watches", all.watches);
  n.now("keyspaces.full", all.full);
  n.now("keyspaces.visits", all.visits);
  for (const node::keyspace_totals::named& k : all.largest) {
    n.now("tenant.full", k.is_full ? 1 : 0, k.name);
    n.now("tenant.bytes", k.stored_bytes, k.name);
    n.now("tenant.quota_bytes", k.quota_bytes, k.name);
    n.now("tenant.keys", k.keys, k.name);
    n.now("tenant.revision", k.revision, k.name);
  }
}

void name_groups(namer& n, const raw_report& r) {
  const client::status_row& row = r.row;
  const auto led_by = [&row](node_id id) {
    return std::uint64_t{row.leader == id} +
           static_cast<std::uint64_t>(std::ranges::count(row.further, id, &client::group_report::leader));
  };
  n.now("keyspaces.groups", row.further.size() + 1);
  n.now("keyspaces.groups_led", led_by(row.id));
  n.now("keyspaces.groups_leaderless", led_by(node_id()));
  n.now("group.leader_changes", r.group.leader_changes, "1");
  for (const auto& [id, changes] : r.leader_changes) n.now("group.leader_changes", changes, std::to_string(id.value()));
  const auto each = [&](const char* name, auto of) {
    n.now(name, of(row).value(), "1");
    for (std::size_t i = 0; i != row.further.size(); ++i)
      n.now(name, of(row.further[i]).value(), std::to_string(i + 2));
  };
  each("group.term", [](const auto& g) { return g.term; });
  each("group.commit", [](const auto& g) { return g.commit; });
  each("group.applied", [](const auto& g) { return g.applied; });
  n.now("keyspaces.groups_unready",
        static_cast<std::uint64_t>(std::ranges::count(row.further, false, &client::group_report::ready)));
}

/// A sum would count one restart once for each group, and raise the usual alerts.
std::uint64_t most_leader_changes(const raw_report& r) {
  std::uint64_t most = r.group.leader_changes;
  for (const auto& [id, changes] : r.leader_changes) most = std::max(most, changes);
  return most;
}

void name_hotstuff(namer& n, const client::hotstuff_report& h, const node::group_metrics::hotstuff_stages& s) {
  n.time("hotstuff.sign", s.sign);
  n.time("hotstuff.verify", s.verify);
  n.time("hotstuff.journal", s.journal);
  n.now("hotstuff.epoch", h.epoch);
  n.now("hotstuff.view", h.view);
  n.now("hotstuff.blocks", h.height);
  n.now("hotstuff.charter", h.serial);
  n.now("hotstuff.timeout_ns", h.timeout_ms * 1'000'000);
  n.now("hotstuff.messages", s.messages);
  n.now("hotstuff.batch_messages", s.batch_messages);
  n.now("hotstuff.tolerated_weight", h.tolerated());
  n.now("hotstuff.faulty_weight", h.faulty());
  n.now("hotstuff.stalled_ns", h.stalled_ms * 1'000'000);
  for (const client::seat_row& seat : h.seats) n.now("hotstuff.faulty", seat.is_faulty() ? 1 : 0, seat.name);
  for (const client::seat_row& seat : h.seats) n.now("hotstuff.weight", seat.weight, seat.name);
  for (const client::seat_row& seat : h.seats) n.now("hotstuff.accused", seat.accused ? 1 : 0, seat.name);
  for (const client::seat_row& seat : h.seats) n.now("hotstuff.refused", seat.refused, seat.name);
  n.now("hotstuff.level", h.level);
  if (!h.counts_usage) return;
  n.now("hotstuff.unowned_bytes", h.unowned_bytes);
  for (const client::seat_row& seat : h.seats) n.now("hotstuff.used_bytes", seat.used_bytes, seat.name);
  for (const client::seat_row& seat : h.seats) n.now("hotstuff.quota_bytes", seat.quota_bytes, seat.name);
}

void name_readings(namer& n, const raw_report& r, const wire::local_identity& self) {
  n.now("raft.leads", r.row.leader == self.id ? 1 : 0);
  const bool all_led = r.row.leader && std::ranges::count(r.row.further, node_id(), &client::group_report::leader) == 0;
  n.now("raft.has_leader", all_led ? 1 : 0);
  n.now("raft.learner", r.learner ? 1 : 0);
  n.now("raft.term", r.row.term.value());
  n.now("raft.leader_changes", most_leader_changes(r));
  if (r.row.timing) name_timing(n, *r.row.timing);
  n.now("raft.late_heartbeats", r.group.late_heartbeats);
  n.now("store.slow_applies", r.group.slow_applies);
  n.now("raft.commit", r.row.commit.value());
  n.now("raft.applied", r.row.applied.value());
  n.now("store.revision", r.row.revision.value());
  n.now("store.compacted", r.row.compacted.value());
  n.now("store.auth_revision", r.auth_revision);
  n.now("store.keys", r.row.keys);
  n.now("store.bytes", r.row.store_bytes);
  n.now("store.history_bytes", r.row.history_bytes);
  // Metrics need no user, and the exact savings would tell a writer about the values of others.
  constexpr std::int64_t step_bytes = std::int64_t{1} << 20;
  n.now("store.memory_bytes", kv::less_saved(r.row.store_bytes, r.row.saved_bytes / step_bytes * step_bytes));
  if (r.row.settings) n.now("store.quota_bytes", r.row.settings->quota_bytes);
  n.now("store.full", r.full ? 1 : 0);
  n.now("store.corrupt", r.corrupt ? 1 : 0);
  n.now("cluster.split", r.row.split.empty() ? 0 : 1);
  n.now("clock.skew_ns", static_cast<std::uint64_t>(std::abs(r.row.clock_skew_ms)) * 1'000'000);
  n.now("store.nearly_full", r.nearly_full ? 1 : 0);
  n.now("store.leases", r.leases);
  n.now("store.puts", r.operations.puts);
  n.now("store.deletions", r.operations.deletions);
  n.now("store.ranges", r.operations.ranges);
  n.now("store.transactions", r.operations.transactions);
  name_calls(n, r.sessions.calls);
  n.now("client.watches", r.watches);
  n.now("client.connections", r.connections);
  n.now("client.requests", r.requests);
  n.now("client.sessions", r.depths.sessions);
  n.now("client.writes_failed", r.group.writes_failed);
  for (const auto& p : r.peers) n.now("peer.connected", p.connected ? 1 : 0, name_of(self, p.id));
  for (const auto& p : r.peers) n.now("peer.sent_bytes", p.bytes_out, name_of(self, p.id));
  for (const auto& p : r.peers) n.now("peer.received_bytes", p.bytes_in, name_of(self, p.id));
  for (const auto& p : r.peers) n.now("peer.dropped", p.dropped, name_of(self, p.id));
  n.now("queue.proposed", r.depths.proposed);
  n.now("queue.forwarded", r.depths.forwarded);
  n.now("queue.waiting", r.depths.waiting);
  n.now("queue.reads", r.depths.reads);
  n.now("queue.log_bytes", r.log_stats.queued_bytes);
  for (const auto& p : r.peers) n.now("queue.peer_bytes", p.queued_bytes, name_of(self, p.id));
  n.now("log.disk_bytes", r.log_stats.disk_bytes);
  n.now("log.segments_prepared", r.log_stats.segments_prepared);
  n.now("log.segments_recycled", r.log_stats.segments_recycled);
  n.now("log.segments_removed", r.log_stats.segments_removed);
  n.now("log.moved_bytes", r.log_stats.moved_bytes);
  n.now("snapshot.sent_bytes", r.group.snapshots_sent.file_bytes);
  n.now("snapshot.sent_wire_bytes", r.group.snapshots_sent.file_bytes);
  n.now("snapshot.known_bytes", r.group.snapshots_sent.known_bytes);
  // A node that started after the last backup does not know its time. It then reports none instead of a wrong one.
  if (const std::uint64_t ms = std::max(r.group.snapshots_sent.copied_unix_ms, r.row.archived_ms); ms != 0)
    n.now("backup.last_time_ns", ms * 1'000'000);
  if (r.row.archived_ms != 0) n.now("archive.last_time_ns", r.row.archived_ms * 1'000'000);
  n.now("tls.exposed_ports", r.exposed_ports);
  if (r.certificate_days_left >= 0)
    n.now("tls.certificate_days_left", static_cast<std::uint64_t>(r.certificate_days_left));
  const process_use used = use_of_process();
  n.now("process.resident_bytes", used.resident_bytes);
  n.now("process.cpu_ns", used.cpu_nanoseconds);
  n.now("process.virtual_bytes", used.virtual_bytes);
  n.now("process.open_files", used.open_files);
  n.now("process.files_max", used.files_max);
  n.now("process.start_time_ns", used.started_nanoseconds);
}

std::uint64_t open_files() {
  DIR* const all = ::opendir("/proc/self/fd");
  if (all == nullptr) return 0;
  std::uint64_t n = 0;
  while (const dirent* one = ::readdir(all))
    if (one->d_name[0] != '.') ++n;
  ::closedir(all);
  return n - 1; // without the directory that was just opened
}

/// The start time, from the kernel's ticks since boot. Only a step of the clock changes it.
std::uint64_t started_ns() {
  std::FILE* stat = std::fopen("/proc/self/stat", "re");
  if (stat == nullptr) return 0;
  char text[1024];
  text[std::fread(text, 1, sizeof text - 1, stat)] = 0;
  std::fclose(stat);
  const char* at = std::strrchr(text, ')'); // the name before it may contain anything
  for (int field = 2; at != nullptr && field < 22; ++field) at = std::strchr(at + 1, ' ');
  const long ticks = ::sysconf(_SC_CLK_TCK);
  timespec booted{};
  timespec now{};
  if (at == nullptr || ticks <= 0 || ::clock_gettime(CLOCK_BOOTTIME, &booted) != 0 ||
      ::clock_gettime(CLOCK_REALTIME, &now) != 0)
    return 0;
  const auto ns = [](const timespec& t) { return static_cast<std::int64_t>(t.tv_sec) * 1'000'000'000 + t.tv_nsec; };
  const std::string_view started(at + 1, std::strcspn(at + 1, " "));
  const std::int64_t after_boot = parse_number<std::int64_t>(started).value_or(0) * (1'000'000'000 / ticks);
  return static_cast<std::uint64_t>(ns(now) - ns(booted) + after_boot);
}

} // namespace

client::metrics_reply named(const raw_report& r, const wire::local_identity& self) {
  client::metrics_reply out;
  out.node = self.name;
  out.id = self.id;
  for (const wire::member& m : self.members) out.members.push_back({.id = m.id, .name = m.name});
  namer n(out);
  name_requests(n, r, self);
  name_machinery(n, r, self);
  if (r.row.hotstuff) name_hotstuff(n, *r.row.hotstuff, r.group.hotstuff);
  name_readings(n, r, self);
  name_conditions(n, r.conditions);
  if (r.keyspaces) name_keyspaces(n, *r.keyspaces);
  if (r.keyspaces || !r.row.further.empty()) name_groups(n, r);
  name_links(n, r.links);
  return out;
}

process_use use_of_process() {
  process_use used;
  timespec spent{};
  if (::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &spent) == 0)
    used.cpu_nanoseconds =
        static_cast<std::uint64_t>(spent.tv_sec) * 1'000'000'000 + static_cast<std::uint64_t>(spent.tv_nsec);
  if (std::uint64_t total = 0, resident = 0; std::ifstream("/proc/self/statm") >> total >> resident) {
    const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    used.resident_bytes = resident * page;
    used.virtual_bytes = total * page;
  }
  used.open_files = open_files();
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0) used.files_max = files.rlim_cur;
  used.started_nanoseconds = started_ns();
  return used;
}

} // namespace quorumd::telemetry
