#include "daemon/server/log_observer.hpp"

#include "config/address.hpp"
#include "config/phrases/plain_line.hpp"
#include "config/phrases/units.hpp"
#include "config/values.hpp"
#include "consensus/types/capacity.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/health/rows.hpp"
#include "daemon/kv/quota.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/telemetry/logging.hpp"
#include "wire/member_endpoints.hpp"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <format>
#include <unistd.h>
#include <utility>

namespace quorumd::daemon {

using telemetry::log_event;
using telemetry::log_value;
using telemetry::severity;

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

/// Ends the sentence with the request's client and keys.
log_event with_request(log_event e, const api::request_report& r) {
  const auto add = [&e](std::string_view pattern, std::string_view text) {
    if (!text.empty()) e.append(pattern, {log_value(text)});
  };
  add("; client {client}", r.client.address);
  add(", keyspace {keyspace}", r.client.keyspace);
  add(", user {user}", r.client.user);
  add(", key '{key}'", r.subject.key);
  add(" up to '{range_end}'", r.subject.range_end);
  add(", agent '{agent}'", r.client.agent);
  return e.with("connection", std::format("{:012x}", r.client.id));
}

std::string host_and_keyspace(const client::client_row& c) {
  return c.address.substr(0, c.address.rfind(':')) + ' ' + c.keyspace;
}

} // namespace

std::string log_observer::name(node_id id) const {
  if (!id) return "an unknown node";
  const std::lock_guard lock(mutex_);
  const auto found = names_.find(id);
  return found == names_.end() ? hex64(id.value()) : found->second;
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
    return absl::StrJoin(sorted, ", ");
  };
  log_event e("members_changed", "members since entry {index}: voters {voters}", now.index.value(),
              names(now.members.voters));
  if (!now.members.learners.empty()) e.append(", learners {learners}", {log_value(names(now.members.learners))});
  if (now.members.joint()) e.append("; voters before the change {outgoing}", {log_value(names(now.members.outgoing))});
  telemetry::log(severity::info, e);
}

void log_observer::audited(const node::audit_record& r) {
  audit_.add(r);
  const std::string who = r.user.empty() ? "a client" : printable(r.user);
  const std::string_view keyspace = r.keyspace.empty() ? std::string_view(client::default_keyspace) : r.keyspace;
  if (r.deleted_keys != 0)
    telemetry::log(
        severity::warn,
        log_event("keys_deleted",
                  "{} deleted {keys} keys at revision {revision} of keyspace {keyspace}, in the range {range}", who,
                  r.deleted_keys, r.deleted_at.value(), keyspace, r.object)
            .with("user", r.user));
  if (r.missing.empty()) return;
  say(severity::info, who + r.action,
      log_event("request_refused", "refused '{operation}' to {}{}: it needs {needs}", r.action, who,
                r.from.empty() ? "" : std::format(" at {}", r.from), printable(r.missing))
          .with("user", r.user)
          .with("client", r.from)
          .with("keyspace", keyspace));
}

void log_observer::role_changed(const raft::soft_state& s) {
  telemetry::info("role_changed", "{role} in term {term}, leader: {leader}", client::name_of(s.role), s.term.value(),
                  s.leader ? name(s.leader) : "none");
  if (on_leading_) on_leading_(s.role == raft::role::leader);
}
void log_observer::snapshot_taken(log_index index, std::uint64_t bytes) {
  telemetry::info("snapshot_taken", "snapshot taken at index {index}, {bytes} bytes", index.value(), bytes);
}
void log_observer::snapshot_failed(const std::string& why) {
  say(severity::warn, why, log_event("snapshot_failed", "snapshot: {error}", why));
}
void log_observer::log_damaged(const std::string& what) {
  telemetry::warn("log_damaged", "{reason}. No entry is missing", what);
}
void log_observer::log_end_lost(const std::string& what) {
  telemetry::error("log_end_lost", "the log has lost its end: {reason}. Check the disk", what);
}
void log_observer::lacks_entries(bool lacks) {
  if (lacks)
    telemetry::warn(
        "entries_missing",
        "this member may lack writes that it has acknowledged. Until it has them again, "
        "it helps to elect no leader that may lack them. Without a leader, run 'quorumd status' at its admin socket");
  else
    telemetry::info("entries_regained", "this member has all writes again that it had acknowledged");
}
void log_observer::snapshot_sending(node_id to, log_index index) {
  telemetry::info(
      "snapshot_sending",
      "sending {member} the snapshot at index {index}, because the log no longer has the entries that it needs",
      name(to), index.value());
}
void log_observer::snapshot_send_ended(node_id to, log_index index, const std::string& why) {
  if (why.empty())
    telemetry::info("snapshot_sent", "{member} has the snapshot at index {index}", name(to), index.value());
  else
    telemetry::warn("snapshot_not_sent", "sending {member} the snapshot at index {index} ended: {error}", name(to),
                    index.value(), why);
}
void log_observer::snapshot_ordered(node_id by, node_id to, log_index) {
  telemetry::info("snapshot_delegated",
                  "{sender} sends its snapshot to {member}, because the log no longer has the entries that it needs",
                  name(by), name(to));
}
void log_observer::snapshot_order_ended(node_id by, node_id to, const std::string& why) {
  if (why.empty())
    telemetry::info("snapshot_sent", "{sender} has sent {member} its snapshot", name(by), name(to));
  else
    telemetry::warn("snapshot_not_sent", "{sender} did not send {member} its snapshot: {error}", name(by), name(to),
                    why);
}
void log_observer::snapshot_installed(log_index index) {
  telemetry::info("snapshot_installed", "snapshot installed at index {index}", index.value());
}
void log_observer::incarnation_recorded(node_id member, incarnation i) {
  telemetry::info("directory_recorded", "recording the data directory of {member}: incarnation {incarnation}",
                  name(member), hex64(i.value()));
}
void log_observer::member_refused(node_id member, const std::string& why) {
  say(severity::error, name(member) + why,
      log_event("member_refused", "refusing {member}: {reason}", name(member), why));
}
void log_observer::ordering_changed(const std::string& what) {
  telemetry::info("consensus_changed", "{detail}", what);
}
void log_observer::ordering_trouble(const std::string& what) {
  say(severity::error, what, log_event("consensus_trouble", "{reason}", what));
}
void log_observer::group_changed(group_id group, const std::string& what) {
  telemetry::info("group_changed", "group {group}: {detail}", group.value(), what);
}
void log_observer::group_trouble(group_id group, const std::string& what) {
  say(severity::error, std::to_string(group.value()) + what,
      log_event("group_trouble", "group {group}: {reason}", group.value(), what));
}
void log_observer::handing_over(node_id to, const std::string& why) {
  telemetry::warn("leadership_transfer", "transferring the leadership to {member}: {reason}", name(to), why);
}
void log_observer::timetable_unusable(node_id member, const std::string& why) {
  telemetry::warn("timetable_ignored", "this node ignores the timetable of {member} when it leads: {reason}",
                  name(member), printable(why));
}
void log_observer::patience_changed(std::chrono::microseconds before, const client::timing_report& now) {
  // Clients that come and go switch between two values all the time.
  const bool idles = now.reason == client::patience_reason::idle;
  const bool wakes = std::exchange(idle_patience_, idles) && now.patience < before;
  telemetry::log(idles || wakes ? severity::debug : severity::info,
                 log_event("election_timeout_changed", "election timeout {} to {} from {}: {reason}",
                           now.patience > before ? "rises" : "falls",
                           phrases::duration_text(now.patience, phrases::time_style::timeout),
                           phrases::duration_text(before, phrases::time_style::timeout), health::reason_text(now))
                     .with("timeout_us", now.patience.count())
                     .with("previous_us", before.count()));
}
void log_observer::settings_changed(const kv::settings& s) {
  if (!as_etcd_)
    telemetry::info("settings_changed",
                    "the cluster's settings: history.keep_revisions={keep_revisions} history.bytes_max={history_max} "
                    "history.keep_for={keep_for} "
                    "storage.quota_bytes={quota}",
                    s.keep_revisions, config::format_size(s.history_bytes_max), duration_text(s.keep_for_ms),
                    config::format_size(s.quota_bytes));
  if (by_charter_) return; // the advice below is for Raft
  constexpr std::uint64_t former_default = 100'000;
  if (s.keep_revisions == former_default && !as_etcd_)
    telemetry::warn("history_short",
                    "history.keep_revisions={keep_revisions} is the default of earlier versions. After that many "
                    "writes, clients that "
                    "reconnect lose their watches. To keep all history that history.bytes_max allows, run 'quorumd "
                    "settings history.keep_revisions=0'",
                    s.keep_revisions);
  const std::uint64_t memory = machine_memory_bytes();
  const std::uint64_t limit = runtime_.memory_limit();
  const std::uint64_t quota = s.quota_bytes == 0 ? UINT64_MAX : s.quota_bytes;
  if (limit != 0 && limit <= memory && quota > capacity_of(limit))
    telemetry::warn("quota_too_large",
                    "storage.quota_bytes={quota} is too much for this member's memory limit of {limit_mib} MiB. The "
                    "setting stays, but "
                    "history is compacted earlier, and puts are refused from {capacity_mib} MiB on",
                    config::format_size(s.quota_bytes), limit / config::mib, capacity_of(limit) / config::mib);
  else if (quota > memory / 4 * 3)
    telemetry::warn("quota_too_large",
                    "storage.quota_bytes={quota} is too much for this machine's memory of {limit_mib} MiB: the system "
                    "may kill members. "
                    "Lower it with 'quorumd settings storage.quota_bytes=…'",
                    config::format_size(s.quota_bytes), memory / 1024 / 1024);
  if (as_etcd_ && configured_.keep_for_ms != 0 && s.keep_for_ms == 0)
    telemetry::warn("retention_waits", "--auto-compaction-retention takes effect when the leader has this flag and has "
                                       "met every member. 'quorumd settings' then shows it as history.keep_for");
  if (as_etcd_) return; // the leader's flags count, so a rolling restart ends any difference
  const auto differs = [](std::string_view name, const std::string& here, const std::string& there) {
    if (here == there) return;
    telemetry::warn("setting_differs",
                    "{setting} is {configured} in this node's configuration, but {in_force} in the cluster. The "
                    "cluster's value is in force. To "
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
    telemetry::warn("corruption_ended", "this member's data equals the majority's again, so it serves requests");
  else
    telemetry::critical(
        "corrupt",
        "CORRUPT: {reason}. This member stops serving requests. Keep its data directory. If the other members serve "
        "the right data, run 'quorumd member replace', and start it with a new data directory",
        why);
}
void log_observer::corruption_marker_failed(const std::string& why) {
  telemetry::error("corruption_not_saved", "cannot save this on disk, so a restart would forget it: {error}", why);
}
void log_observer::space_changed(bool accepting, const std::string& detail) {
  if (accepting)
    telemetry::info("disk_has_space", "there is enough disk space again: puts are accepted");
  else
    telemetry::error("disk_full", "puts are refused; {} still work: {reason}",
                     by_charter_ ? "deletes" : "deletes and compactions", detail);
}
void log_observer::memory_full(const std::string& why) {
  if (why.empty())
    say(severity::info, {}, log_event("memory_free", "there is enough memory again: puts are accepted"));
  else
    say(severity::error, {},
        log_event("memory_full", "puts are refused; deletes and compactions still work: {reason}", why));
}

void log_observer::keyspace_nearly_full(const std::string& name, bool is) {
  if (is)
    say(severity::warn, name,
        log_event("keyspace_nearly_full",
                  "the keyspace {keyspace} uses at least four fifths of its quota. Above the quota, puts are refused. "
                  "Delete keys, or raise it with 'quorumd keyspace update {} --quota SIZE'",
                  name, name));
  else
    say(severity::info, name,
        log_event("keyspace_has_space", "the keyspace {keyspace} uses less than three quarters of its quota again",
                  name));
}

void log_observer::history_spared(std::string_view keyspace, revision deletion) {
  if (deletion)
    telemetry::info(
        "history_spared",
        "keyspace {keyspace}: automatic compaction waits for history.deletion_grace, because a mass deletion began at "
        "revision {revision}. 'quorumd undo --to {}' restores the keys, and 'quorumd compact' frees their memory",
        keyspace, deletion.value(), deletion.prev().value());
  else
    telemetry::info("history_released", "keyspace {keyspace}: automatic compaction no longer spares a mass deletion",
                    keyspace);
}

void log_observer::quota_nearly_used(bool is, std::uint64_t stored_bytes, std::uint64_t quota_bytes) {
  if (is)
    telemetry::warn(
        "quota_nearly_used",
        "the store has {bytes} bytes, at least four fifths of storage.quota_bytes={quota}. Above the quota, puts are "
        "refused. Delete keys, or raise it with {}",
        stored_bytes, config::format_size(quota_bytes),
        by_charter_ ? "a new charter" : "'quorumd settings storage.quota_bytes=…'");
  else if (quota_bytes == 0)
    telemetry::info("quota_has_space", "the store has {bytes} bytes, and storage.quota_bytes no longer limits it",
                    stored_bytes);
  else
    telemetry::info("quota_has_space",
                    "the store has {bytes} bytes, less than three quarters of storage.quota_bytes={quota} again",
                    stored_bytes, config::format_size(quota_bytes));
}

void log_observer::say(severity level, std::string_view subject, log_event e) {
  const auto left_out = repeats_.admit(e.name, subject, std::chrono::steady_clock::now());
  if (!left_out) return;
  constexpr std::size_t line_bytes_max = 1000; // strangers choose parts of these lines
  e.sentence = phrases::plain_line(e.sentence, line_bytes_max);
  if (*left_out != 0) e.append(" ({omitted} similar lines omitted)", {log_value(*left_out)});
  telemetry::log(level, e);
}

void log_observer::on_dial_failed(node_id id, const std::string& address, const std::string& reason) {
  say(severity::warn, name(id) + reason,
      log_event("peer_unreachable", "cannot reach {member} at {address}: {error}. Trying again", name(id), address,
                reason));
}
void log_observer::on_handshake_refused(node_id id, const std::string& remote, const std::string& reason) {
  say(severity::error, name(id) + reason,
      log_event("peer_refused", "refused a stream from {member} at {address}: {reason}", name(id), remote, reason));
}
void log_observer::on_refused_by_peer(node_id id, const std::string& remote, const std::string& reason) {
  say(severity::error, name(id) + reason,
      log_event("refused_by_peer", "{member} at {address} refuses this node: {reason}", name(id), remote, reason));
}
void log_observer::on_stream_began(node_id id, const std::string& remote) {
  if (!as_etcd_) return; // Bitnami's start script waits for these words
  say(severity::info, name(id),
      log_event("peer_connected", "established TCP streaming connection with remote peer {member} at {address}",
                name(id), remote));
}
void log_observer::on_stream_ended(node_id id, const std::string& remote, const std::string& reason) {
  say(severity::info, name(id) + reason,
      log_event("peer_disconnected", "the stream with {member} at {address} ended: {reason}", name(id), remote,
                reason));
}
void log_observer::on_bad_frame(node_id id, const std::string& remote, const std::string& reason) {
  say(severity::error, name(id) + reason,
      log_event("peer_bad_frame", "closed the stream of {member} at {address}: {reason}", name(id), remote, reason));
}
void log_observer::on_stream_replaced(node_id id, const std::string& remote, const std::string& reason) {
  telemetry::debug("peer_stream_replaced", "replaced the stream with {member} by the one from {address}: {reason}",
                   name(id), remote, reason);
}
void log_observer::on_accept_failed(const std::string& reason) {
  say(severity::error, reason,
      log_event("peer_accept_failed", "the peer port cannot accept a connection: {error}. Trying again", reason));
}

void log_observer::bad_client(const std::string& remote, const std::string& why) {
  say(severity::warn, why,
      log_event("client_closed", "closed {}: {reason}", client_at(remote), why).with("client", remote));
}
void log_observer::slow_client(const std::string& remote, std::size_t queued_bytes) {
  say(severity::warn, {},
      log_event("client_too_slow", "closed {}: it does not read its replies, and {bytes} bytes wait", client_at(remote),
                queued_bytes)
          .with("client", remote));
}
void log_observer::answers_dropped(const std::string& remote, std::size_t count) {
  say(severity::warn, {},
      log_event(
          "answers_dropped",
          "dropped the large answers to {count} applied writes of {}: they exceeded limits.client_queues_bytes_max "
          "here, or limits.peer_queue_bytes_max at the leader",
          count, client_at(remote))
          .with("client", remote));
}
void log_observer::slow_request(const api::request_report& r) {
  static constexpr std::array stages{"queue", "commit", "apply", "forward", "read_index", "read"};
  constexpr std::chrono::milliseconds ms(1);
  const char* const stage = stages.at(static_cast<std::size_t>(r.longest.second));
  const log_event e("slow_request",
                    "slow {operation} {result} after {duration_ms} ms, with {stage_ms} ms in the stage {stage}: "
                    "{request_bytes} bytes in, {reply_bytes} out",
                    r.subject.operation, r.failed ? "failed" : "succeeded", r.took / ms, r.longest.first / ms, stage,
                    r.request_bytes, r.reply_bytes);
  say(severity::warn, host_and_keyspace(r.client) + r.subject.operation + stage + r.client.user, with_request(e, r));
}

void log_observer::deletion_answered(const api::request_report& r, std::uint64_t keys, revision at) {
  api::request_report known = r;
  if (r.subject.operation == std::string_view("txn")) known.subject = {}; // another of its ranges may have had the keys
  const log_event e = with_request(
      {"deletion_requested", "a client of this member requested the deletion of {keys} keys at revision {revision}",
       keys, at.value()},
      known);
  if (keys >= node::large_deletion_keys) return telemetry::log(severity::info, e);
  say(severity::info, host_and_keyspace(r.client), e);
}

void log_observer::denied(const std::string& who) {
  audit_.add({.action = "connect", .from = "admin socket", .missing = "a place in admin.users", .error = who});
  say(severity::warn, who, log_event("admin_denied", "denied on the admin socket: {reason}", who));
}
void log_observer::accept_failed(const std::string& where, const std::string& why) {
  say(severity::error, where + why,
      log_event("client_accept_failed", "cannot accept a client at {address}: {error}. Trying again", where, why));
}
void log_observer::too_many(const std::string& remote) {
  say(severity::warn, {},
      log_event("too_many_clients",
                "refused the client {client}: limits.clients_max connections are open, or as many as fit into memory",
                remote));
}

void warn_about_members(const config::settings& s, const wire::local_identity& self, const std::string& difference) {
  if (!difference.empty() && !s.cluster.auto_join)
    telemetry::warn(
        "members_differ",
        "cluster.members in the configuration differs from the members of the running cluster: {difference}. The "
        "configuration has no effect. Use 'quorumd member' to change the members",
        difference);
  const auto own = std::ranges::find(self.members, self.id, &wire::member::id);
  if (self.by_charter || self.members.size() < 2 || own == self.members.end()) return;
  const auto dialed = config::parse_address(own->address);
  if (dialed.has_error() || config::may_lead_to(*dialed, s.listen.peer) ||
      wire::is_at(own->address, own->urls, s.advertise.peer.text()))
    return;
  telemetry::warn("address_differs",
                  "the other members know {member} at {address}, but listen.peer is {configured}. Correct it. If {} "
                  "has moved, give the new "
                  "address to 'quorumd member update'",
                  self.name, own->address, s.listen.peer.text(), self.name);
}

} // namespace quorumd::daemon
