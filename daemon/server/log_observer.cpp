#include "daemon/server/log_observer.hpp"

#include "config/address.hpp"
#include "config/values.hpp"
#include "consensus/types/capacity.hpp"
#include "daemon/kv/quota.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/telemetry/plain_line.hpp"
#include "wire/member_endpoints.hpp"

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <unistd.h>
#include <utility>

namespace quorumd::daemon {
namespace {

std::string duration_text(std::uint64_t ms) {
  return config::format_duration(std::chrono::milliseconds(ms));
}

std::uint64_t machine_memory_bytes() {
  const auto pages = static_cast<std::uint64_t>(std::max(::sysconf(_SC_PHYS_PAGES), 0L));
  return pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

/// `remote` is an address, or words such as "a local socket".
std::string client_at(const std::string& remote) {
  return (remote.starts_with("a ") ? "the client on " : "the client ") + remote;
}

} // namespace

std::string log_observer::name(node_id id) const {
  if (!id) return "an unknown node";
  const std::lock_guard lock(mutex_);
  const auto found = names_.find(id);
  return found == names_.end() ? fmt::format("{:016x}", id.value()) : found->second;
}

log_observer::log_observer(const std::vector<wire::member>& members, const kv::settings& configured, audit_log& audit,
                           bool as_etcd, bool by_charter, const config::runtime_settings& runtime)
    : configured_(configured)
    , runtime_(runtime)
    , audit_(audit)
    , as_etcd_(as_etcd)
    , by_charter_(by_charter) {
  members_known(members);
}

void log_observer::members_known(const std::vector<wire::member>& all) {
  const std::lock_guard lock(mutex_);
  for (const wire::member& m : all) names_[m.id] = m.name.empty() ? m.address : m.name;
}

void log_observer::members_changed(const node::roster& now) {
  const auto names = [&](const std::vector<node_id>& ids) {
    std::vector<std::string> sorted;
    for (const node_id id : ids) sorted.push_back(now.name_of(id));
    std::sort(sorted.begin(), sorted.end());
    return fmt::format("{}", fmt::join(sorted, ", "));
  };
  std::string line = fmt::format("members since entry {}: voters {}", now.index.value(), names(now.members.voters));
  if (!now.members.learners.empty()) line += fmt::format(", learners {}", names(now.members.learners));
  if (now.members.joint()) line += fmt::format("; voters before the change {}", names(now.members.outgoing));
  spdlog::info("{}", line);
}

void log_observer::audited(const node::audit_record& r) {
  audit_.add(r);
  if (r.missing.empty()) return;
  const std::string who = r.user.empty() ? "a client" : printable(r.user);
  say(spdlog::level::info, "rights", who + r.action,
      fmt::format("refused '{}' to {}{}: it needs {}", r.action, who, r.from.empty() ? "" : " at " + r.from,
                  printable(r.missing)));
}

void log_observer::role_changed(const raft::soft_state& s) {
  spdlog::info("{} in term {}, leader: {}", client::name_of(s.role), s.term.value(),
               s.leader ? name(s.leader) : "none");
  if (on_leading_) on_leading_(s.role == raft::role::leader);
}
void log_observer::snapshot_taken(log_index index, std::uint64_t bytes) {
  spdlog::info("snapshot taken at index {}, {} bytes", index.value(), bytes);
}
void log_observer::snapshot_failed(const std::string& why) {
  say(spdlog::level::warn, "snapshot", why, "snapshot: " + why);
}
void log_observer::log_damaged(const std::string& what) {
  spdlog::warn("{}. No entry is missing", what);
}
void log_observer::snapshot_sending(node_id to, log_index index) {
  spdlog::info("sending {} the snapshot at index {}, because the log no longer has the entries that it needs", name(to),
               index.value());
}
void log_observer::snapshot_send_ended(node_id to, log_index index, const std::string& why) {
  if (why.empty())
    spdlog::info("{} has the snapshot at index {}", name(to), index.value());
  else
    spdlog::warn("sending {} the snapshot at index {} ended: {}", name(to), index.value(), why);
}
void log_observer::snapshot_ordered(node_id by, node_id to, log_index) {
  spdlog::info("{} sends its snapshot to {}, because the log no longer has the entries that it needs", name(by),
               name(to));
}
void log_observer::snapshot_order_ended(node_id by, node_id to, const std::string& why) {
  if (why.empty())
    spdlog::info("{} has sent {} its snapshot", name(by), name(to));
  else
    spdlog::warn("{} did not send {} its snapshot: {}", name(by), name(to), why);
}
void log_observer::snapshot_installed(log_index index) {
  spdlog::info("snapshot installed at index {}", index.value());
}
void log_observer::incarnation_recorded(node_id member, incarnation i) {
  spdlog::info("recording the data directory of {}: incarnation {:016x}", name(member), i.value());
}
void log_observer::member_refused(node_id member, const std::string& why) {
  say(spdlog::level::err, "member", name(member) + why, fmt::format("refusing {}: {}", name(member), why));
}
void log_observer::ordering_changed(const std::string& what) {
  spdlog::info("{}", what);
}
void log_observer::ordering_trouble(const std::string& what) {
  say(spdlog::level::err, "ordering", what, what);
}
void log_observer::group_changed(group_id group, const std::string& what) {
  spdlog::info("group {}: {}", group.value(), what);
}
void log_observer::group_trouble(group_id group, const std::string& what) {
  const std::string line = "group " + std::to_string(group.value()) + ": " + what;
  say(spdlog::level::err, "group", line, line);
}
void log_observer::handing_over(node_id to, const std::string& why) {
  spdlog::warn("transferring the leadership to {}: {}", name(to), why);
}
void log_observer::timetable_unusable(node_id member, const std::string& why) {
  spdlog::warn("this node ignores the timetable of {} when it leads: {}", name(member), printable(why));
}
void log_observer::patience_changed(std::chrono::microseconds before, const client::timing_report& now) {
  // Clients that come and go switch between two values all the time.
  const bool idles = now.reason == client::patience_reason::idle;
  const bool wakes = std::exchange(idle_patience_, idles) && now.patience < before;
  spdlog::log(idles || wakes ? spdlog::level::debug : spdlog::level::info, "election timeout {} to {} from {}: {}",
              now.patience > before ? "rises" : "falls", client::timeout_text(now.patience),
              client::timeout_text(before), client::reason_text(now));
}
void log_observer::settings_changed(const kv::settings& s) {
  if (!as_etcd_)
    spdlog::info("the cluster's settings: history.keep_revisions={} history.bytes_max={} history.keep_for={} "
                 "storage.quota_bytes={}",
                 s.keep_revisions, config::format_size(s.history_bytes_max), duration_text(s.keep_for_ms),
                 config::format_size(s.quota_bytes));
  if (by_charter_) return; // the advice below is for Raft
  constexpr std::uint64_t former_default = 100'000;
  if (s.keep_revisions == former_default && !as_etcd_)
    spdlog::warn("history.keep_revisions={} is the default of earlier versions. After that many writes, clients that "
                 "reconnect lose their watches. To keep all history that history.bytes_max allows, run 'quorumd "
                 "settings history.keep_revisions=0'",
                 s.keep_revisions);
  const std::uint64_t memory = machine_memory_bytes();
  const std::uint64_t limit = runtime_.memory_limit();
  const std::uint64_t quota = s.quota_bytes == 0 ? UINT64_MAX : s.quota_bytes;
  if (limit != 0 && limit <= memory && quota > capacity_of(limit))
    spdlog::warn("storage.quota_bytes={} is too much for this member's memory limit of {} MiB. The setting stays, but "
                 "history is compacted earlier, and puts are refused from {} MiB on",
                 config::format_size(s.quota_bytes), limit / config::mib, capacity_of(limit) / config::mib);
  else if (quota > memory / 4 * 3)
    spdlog::warn("storage.quota_bytes={} is too much for this machine's memory of {} MiB: the system may kill members. "
                 "Lower it with 'quorumd settings storage.quota_bytes=…'",
                 config::format_size(s.quota_bytes), memory / 1024 / 1024);
  if (as_etcd_) return; // the leader's flags count, so a rolling restart ends any difference
  const auto differs = [](std::string_view name, const std::string& here, const std::string& there) {
    if (here == there) return;
    spdlog::warn("{} is {} in this node's configuration, but {} in the cluster. The cluster's value is in force. To "
                 "change it on all members, run 'quorumd settings {}={}'",
                 name, here, there, name, here);
  };
  differs("history.keep_revisions", std::to_string(configured_.keep_revisions), std::to_string(s.keep_revisions));
  if (!runtime_.derived_history)
    differs("history.bytes_max", config::format_size(configured_.history_bytes_max),
            config::format_size(s.history_bytes_max));
  differs("history.keep_for", duration_text(configured_.keep_for_ms), duration_text(s.keep_for_ms));
  if (!runtime_.derived_quota)
    differs("storage.quota_bytes", config::format_size(configured_.quota_bytes), config::format_size(s.quota_bytes));
}
void log_observer::corrupt(const std::string& why) {
  if (why.empty())
    spdlog::warn("this member's data equals the majority's again, so it serves requests");
  else
    spdlog::critical("CORRUPT: {}. This member stops serving requests. Keep its data directory to find the cause. If "
                     "the other members serve, run "
                     "'quorumd member replace', and start it with a new data directory",
                     why);
}
void log_observer::corruption_marker_failed(const std::string& why) {
  spdlog::error("cannot save this on disk, so a restart would forget it: {}", why);
}
void log_observer::space_changed(bool accepting, const std::string& detail) {
  if (accepting)
    spdlog::info("there is enough disk space again: puts are accepted");
  else
    spdlog::error("puts are refused; deletes and compactions still work: {}", detail);
}
void log_observer::memory_full(const std::string& why) {
  if (why.empty())
    say(spdlog::level::info, "memory", "free", "there is enough memory again: puts are accepted");
  else
    say(spdlog::level::err, "memory", "full", "puts are refused; deletes and compactions still work: " + why);
}

void log_observer::keyspace_nearly_full(const std::string& name, bool is) {
  say(is ? spdlog::level::warn : spdlog::level::info, "keyspace", name + (is ? " full" : ""),
      is ? fmt::format("the keyspace {0} uses at least four fifths of its quota. Above the quota, puts are refused. "
                       "Delete keys, or raise it with 'quorumd keyspace update {0} --quota SIZE'",
                       name)
         : fmt::format("the keyspace {} uses less than three quarters of its quota again", name));
}

void log_observer::history_spared(std::string_view keyspace, revision deletion) {
  if (deletion)
    spdlog::info("keyspace {}: automatic compaction waits for history.deletion_grace, because a mass deletion began at "
                 "revision {}. 'quorumd undo --to {}' restores the keys, and 'quorumd compact' frees their memory",
                 keyspace, deletion.value(), deletion.prev().value());
  else
    spdlog::info("keyspace {}: automatic compaction no longer spares a mass deletion", keyspace);
}

void log_observer::quota_nearly_used(bool is, std::uint64_t stored_bytes, std::uint64_t quota_bytes) {
  if (is)
    spdlog::warn("the store has {} bytes, at least four fifths of storage.quota_bytes={}. Above the quota, puts are "
                 "refused. Delete keys, or raise it with {}",
                 stored_bytes, config::format_size(quota_bytes),
                 by_charter_ ? "a new charter" : "'quorumd settings storage.quota_bytes=…'");
  else if (quota_bytes == 0)
    spdlog::info("the store has {} bytes, and storage.quota_bytes no longer limits it", stored_bytes);
  else
    spdlog::info("the store has {} bytes, less than three quarters of storage.quota_bytes={} again", stored_bytes,
                 config::format_size(quota_bytes));
}

void log_observer::say(spdlog::level::level_enum level, std::string_view kind, std::string_view subject,
                       std::string line) {
  const auto left_out = repeats_.admit(kind, subject, std::chrono::steady_clock::now());
  if (!left_out) return;
  constexpr std::size_t line_bytes_max = 1000; // strangers choose parts of these lines
  line = telemetry::plain_line(line, line_bytes_max);
  if (*left_out != 0) line += fmt::format(" ({} similar lines omitted)", *left_out);
  spdlog::log(level, "{}", line);
}

void log_observer::on_dial_failed(node_id id, const std::string& address, const std::string& reason) {
  say(spdlog::level::warn, "dial", name(id) + reason,
      fmt::format("cannot reach {} at {}: {}. Trying again", name(id), address, reason));
}
void log_observer::on_handshake_refused(node_id id, const std::string& remote, const std::string& reason) {
  say(spdlog::level::err, "handshake", name(id) + reason,
      fmt::format("refused a stream from {} at {}: {}", name(id), remote, reason));
}
void log_observer::on_refused_by_peer(node_id id, const std::string& remote, const std::string& reason) {
  say(spdlog::level::err, "refused", name(id) + reason,
      fmt::format("{} at {} refuses this node: {}", name(id), remote, reason));
}
void log_observer::on_stream_began(node_id id, const std::string& remote) {
  if (!as_etcd_) return; // Bitnami's start script waits for these words
  say(spdlog::level::info, "began", name(id),
      fmt::format("established TCP streaming connection with remote peer {} at {}", name(id), remote));
}
void log_observer::on_stream_ended(node_id id, const std::string& remote, const std::string& reason) {
  say(spdlog::level::info, "ended", name(id) + reason,
      fmt::format("the stream with {} at {} ended: {}", name(id), remote, reason));
}
void log_observer::on_bad_frame(node_id id, const std::string& remote, const std::string& reason) {
  say(spdlog::level::err, "frame", name(id) + reason,
      fmt::format("closed the stream of {} at {}: {}", name(id), remote, reason));
}
void log_observer::on_stream_replaced(node_id id, const std::string& remote, const std::string& reason) {
  spdlog::debug("replaced the stream with {} by the one from {}: {}", name(id), remote, reason);
}
void log_observer::on_accept_failed(const std::string& reason) {
  say(spdlog::level::err, "accept", reason,
      fmt::format("the peer port cannot accept a connection: {}. Trying again", reason));
}

void log_observer::bad_client(const std::string& remote, const std::string& why) {
  say(spdlog::level::warn, "client", why, fmt::format("closed {}: {}", client_at(remote), why));
}
void log_observer::slow_client(const std::string& remote, std::size_t queued_bytes) {
  say(spdlog::level::warn, "slow", {},
      fmt::format("closed {}: it does not read its replies, and {} bytes wait", client_at(remote), queued_bytes));
}
void log_observer::answers_dropped(const std::string& remote, std::size_t count) {
  say(spdlog::level::warn, "dropped", {},
      fmt::format("dropped the large answers to {} applied writes of {}: they exceeded limits.client_queues_bytes_max "
                  "here, or limits.peer_queue_bytes_max at the leader",
                  count, client_at(remote)));
}
void log_observer::denied(const std::string& who) {
  audit_.add({.action = "connect", .from = "admin socket", .missing = "a place in admin.users", .error = who});
  say(spdlog::level::warn, "denied", who, fmt::format("denied on the admin socket: {}", who));
}
void log_observer::accept_failed(const std::string& where, const std::string& why) {
  say(spdlog::level::err, "accept", where + why,
      fmt::format("cannot accept a client at {}: {}. Trying again", where, why));
}
void log_observer::too_many(const std::string& remote) {
  say(spdlog::level::warn, "many", {},
      fmt::format("refused the client {}: limits.clients_max connections are open", remote));
}

void warn_about_members(const config::settings& s, const wire::local_identity& self, const std::string& difference) {
  if (!difference.empty())
    spdlog::warn("cluster.members in the configuration differs from the members of the running cluster: {}. The "
                 "configuration has no effect. Use 'quorumd member' to change the members",
                 difference);
  const auto own = std::ranges::find(self.members, self.id, &wire::member::id);
  if (self.by_charter || self.members.size() < 2 || own == self.members.end()) return;
  const auto dialed = config::parse_address(own->address);
  if (dialed.has_error() || config::may_lead_to(*dialed, s.listen.peer) ||
      wire::is_at(own->address, own->urls, s.advertise.peer.text()))
    return;
  spdlog::warn("the other members know {0} at {1}, but listen.peer is {2}. Correct it. If {0} has moved, give the new "
               "address to 'quorumd member update'",
               self.name, own->address, s.listen.peer.text());
}

} // namespace quorumd::daemon
