#include "consensus/types/number.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/services/admin_call.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "rpc.pb.h"

#include <algorithm>
#include <cstdint>
#include <format>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::api::etcd {
namespace {

using etcdserverpb::DowngradeRequest;

/// Removes the mark and the identifier after it from the front. False: the identifier is invalid.
bool take_identifier(std::string_view& text, char mark) {
  const std::size_t at = text.find(mark);
  if (at == std::string_view::npos) return true;
  const std::string_view id = text.substr(at + 1);
  text = text.substr(0, at);
  return std::all_of(id.begin(), id.end(), [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '.';
  });
}

bool is_version_number(std::string_view text) {
  return parse_number<std::int64_t>(text).has_value();
}

bool is_in_three_parts(std::string_view text) {
  if (!take_identifier(text, '+') || !take_identifier(text, '-')) return false;
  for (int part = 0; part < 2; ++part) {
    const std::size_t dot = text.find('.');
    if (dot == std::string_view::npos || !is_version_number(text.substr(0, dot))) return false;
    text.remove_prefix(dot + 1);
  }
  return is_version_number(text);
}

/// Whether etcd accepts the text as a version: three numbers, or two, and an optional suffix (`3.5.0-rc.1+x`).
bool is_version(std::string_view text) {
  return is_in_three_parts(text) || is_in_three_parts(std::string(text) + ".0");
}

/// The status of Maintenance.Downgrade. A cluster's features only ever grow, so it accepts no target version, and there
/// is never a downgrade to cancel.
grpc_status downgrade_refusal(int action, std::string_view version) {
  switch (action) {
  case DowngradeRequest::VALIDATE:
  case DowngradeRequest::ENABLE:
    if (!is_version(version)) return {grpc_code::invalid_argument, "etcdserver: wrong downgrade target version format"};
    return {grpc_code::invalid_argument, "etcdserver: invalid downgrade target version"};
  case DowngradeRequest::CANCEL:
    return {grpc_code::failed_precondition, "etcdserver: no inflight downgrade job"};
  default:
    return {grpc_code::unknown, "etcdserver: unknown method"};
  }
}

namespace pb = etcdserverpb;

// --- on the group's loop ---
pb::AlarmType type_of(const cluster_admin::alarm& a) {
  return a.why == cluster_admin::alarm::cause::no_space ? pb::NOSPACE : pb::CORRUPT;
}

void fill_history(pb::HistoryAnswer& to, const kv::store& s, kv::history_point asked) {
  const kv::ancestry found = s.timelines().trace(asked, s.current());
  to.set_has_point(found.is == kv::ancestry::verdict::own);
  to.set_timeline(found.present.value());
  to.set_is_standby(s.standby().is_active());
}

void report_status(const cluster_admin& admin, const group_reply& reply, std::optional<kv::history_point> asked) {
  auto r = response_for<pb::StatusResponse>(reply);
  if (asked) fill_history(*r.mutable_quorumd_history(), reply.node().the_keyspace().store(), *asked);
  const client::status_row row = admin.own_status();
  r.set_version(reply.options().etcd.version);
  r.set_dbsize(static_cast<std::int64_t>(emulated_etcd::db_size(row.store_bytes)));
  r.set_dbsizeinuse(r.dbsize()); // tools defragment while the two differ much
  r.set_leader(row.leader.value());
  r.set_raftindex(row.commit.value());
  r.set_raftterm(row.term.value());
  r.set_raftappliedindex(row.applied.value());
  if (const auto self = admin.member(row.id)) r.set_islearner(self->role == client::member_role::learner);
  if (const emulated_etcd& as = reply.options().etcd; !as.before_3_6()) {
    r.set_storageversion(as.cluster_version());
    if (row.settings) r.set_dbsizequota(static_cast<std::int64_t>(row.settings->quota_bytes));
    r.mutable_downgradeinfo()->set_enabled(false);
  }
  if (row.leader == node_id()) r.add_errors("etcdserver: no leader");
  if (!row.split.empty())
    r.add_errors(std::format("etcdserver: {}", row.split)); // as CORRUPT, tools would delete a member's data
  for (const cluster_admin::alarm& a : admin.alarms())
    r.add_errors(std::format("memberID:{} alarm:{} ", a.member.value(), pb::AlarmType_Name(type_of(a))));
  send_response(reply, r);
}

void report_alarms(const cluster_admin& admin, const group_reply& reply) {
  auto r = response_for<pb::AlarmResponse>(reply);
  if (reply.options().etcd.before_3_5()) r.clear_header();
  for (const cluster_admin::alarm& a : admin.alarms()) {
    pb::AlarmMember& raised = *r.add_alarms();
    raised.set_memberid(a.member.value());
    raised.set_alarm(type_of(a));
  }
  send_response(reply, r);
}

/// etcd's hashes have only 32 bits.
std::uint32_t short_hash(std::uint64_t h) {
  return static_cast<std::uint32_t>(h ^ h >> 32);
}

grpc_status witness_has_no_hash() {
  return {grpc_code::failed_precondition, "etcdserver: this member is a witness, which holds no data to hash"};
}

void report_hash(const cluster_admin& admin, const group_reply& reply) {
  const auto hashes = admin.hashes();
  if (!hashes) return send_status(reply, witness_has_no_hash());
  auto r = response_for<pb::HashResponse>(reply);
  r.set_hash(short_hash(hashes->content));
  send_response(reply, r);
}

/// The hash of the keys up to a revision; 0: the current one. Members with the same compacted revision have the same
/// hash.
void report_keys_hash(const cluster_admin& admin, const group_reply& reply, std::int64_t at) {
  const auto wanted = at > 0 ? std::optional(revision(static_cast<std::uint64_t>(at))) : std::nullopt;
  if (admin.is_loading())
    return send_status(reply, {grpc_code::unavailable, "etcdserver: this member loads a snapshot: ask again"});
  const auto hashes = admin.hashes(wanted);
  if (!hashes) return send_status(reply, witness_has_no_hash());
  const auto now = static_cast<std::int64_t>(hashes->current.value());
  if (at > now) return send_status(reply, status_of(kv::error(kv::errc::future_revision, hashes->current)));
  if (wanted && *wanted < hashes->compacted)
    return send_status(reply, status_of(kv::error(kv::errc::compacted, hashes->compacted)));
  auto r = response_for<pb::HashKVResponse>(reply);
  r.set_hash(short_hash(hashes->keys));
  r.set_compact_revision(hashes->compacted ? static_cast<std::int64_t>(hashes->compacted.value()) : -1);
  r.set_hash_revision(wanted ? at : now);
  send_response(reply, r);
}

/// Only the leader can hand over its leadership.
void move_leader(const cluster_admin& admin, const group_reply& reply, node_id target, coro::time_point deadline) {
  if (!admin.is_leader() && !reply.node().self().by_charter)
    return send_status(reply, {grpc_code::failed_precondition, "etcdserver: not leader"});
  const auto row = admin.member(target);
  if (!row || row->role != client::member_role::voter)
    return send_status(reply, {grpc_code::failed_precondition, "etcdserver: bad leader transferee"});
  admin.transfer_leadership({row->name}, node::at_follower::refuse, deadline, [reply](const node::member_answer& a) {
    if (a.error != wire::request_errc::none) return send_status(reply, status_of(a.error, a.text));
    send_response(reply, pb::MoveLeaderResponse()); // without a header, as in etcd
  });
}

/// Memory is never fragmented, so there is nothing to do.
void defragment(const cluster_admin&, const group_reply& reply) {
  send_response(reply, pb::DefragmentResponse()); // without a header, as in etcd
}

} // namespace

void serve_maintenance(const call_request& r) {
  const service::access a = access_of(r);
  switch (r.head().what) {
  case method::status:
    return r.parse<pb::StatusRequest>([&](const auto& m) {
      std::optional<kv::history_point> asked;
      if (m.has_quorumd_history())
        asked = {kv::timeline_id(m.quorumd_history().timeline()), revision(m.quorumd_history().revision())};
      answer_in_group(r, a, [asked](const auto& admin, const auto& reply) { report_status(admin, reply, asked); });
    });
  case method::alarm:
    return r.parse<pb::AlarmRequest>([&](const auto& m) {
      const bool lists = m.action() == pb::AlarmRequest::GET;
      answer_in_group(r, {.by = a.by, .what = lists ? a.what : kv::action::change_cluster}, report_alarms);
    });
  case method::hash:
    return answer_in_group(r, a, report_hash);
  case method::hash_kv:
    return r.parse<pb::HashKVRequest>([&](const auto& m) {
      answer_in_group(
          r, a, [at = m.revision()](const auto& admin, const auto& reply) { report_keys_hash(admin, reply, at); });
    });
  case method::move_leader:
    return r.parse<pb::MoveLeaderRequest>([&](const auto& m) {
      answer_in_group(r, a, [to = node_id(m.targetid()), until = r.until()](const auto& admin, const auto& reply) {
        move_leader(admin, reply, to, until.deadline);
      });
    });
  case method::downgrade:
    return r.parse<pb::DowngradeRequest>([&](const auto& m) {
      answer_in_group(r, a, [why = downgrade_refusal(m.action(), m.version())](const auto&, const auto& reply) {
        send_status(reply, why);
      });
    });
  default:
    return answer_in_group(r, a, defragment);
  }
}

} // namespace quorumd::api::etcd
