#include "daemon/api/etcd/access.hpp"
#include "daemon/api/etcd/downgrade.hpp"
#include "daemon/api/etcd/open_calls.hpp"

#include "coro/net.hpp"
#include "rpc.pb.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

/// Calls about the node and its cluster, which the group answers.
namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

/// The memory that a question about the node or its members takes until it is answered.
constexpr std::size_t report_bytes = 2048;

void fill(pb::ResponseHeader& to, const response_header& h) {
  to.set_cluster_id(h.cluster);
  to.set_member_id(h.member);
  to.set_revision(static_cast<std::int64_t>(h.revision));
  to.set_raft_term(h.term);
}

std::size_t serialize(wire::byte_buffer& out, const google::protobuf::MessageLite& m) {
  const std::size_t size = m.ByteSizeLong();
  std::byte* const at = out.prepare(size);
  m.SerializeToArray(at, static_cast<int>(size));
  out.commit(size);
  return size;
}

/// Hash has only 32 bits.
std::uint32_t short_hash(std::uint64_t h) {
  return static_cast<std::uint32_t>(h ^ h >> 32);
}

void fill(pb::Member& m, const client::member_row& row, const session_options& o) {
  m.set_id(row.id.value());
  if (row.name != row.address) m.set_name(row.name); // a member without a name has not started yet
  m.add_peerurls((o.https_peers ? "https://" : "http://") + row.address);
  if (!row.client_address.empty()) m.add_clienturls((o.https_clients ? "https://" : "http://") + row.client_address);
  m.set_islearner(row.role == client::member_role::learner);
}

template <class Response>
void add_members(Response& to, const client::members_reply& all, const session_options& o) {
  to.mutable_header()->set_revision(0); // as in etcd
  for (const client::member_row& row : all.rows) fill(*to.add_members(), row, o);
}

/// The corrupt members that this node knows, including itself.
std::map<node_id, std::string> corrupt_members(node::group& g) {
  std::map<node_id, std::string> all = g.corrupt_members();
  if (!g.corrupt().empty()) all.emplace(g.status().own_row().id, g.corrupt());
  return all;
}

void fill_status(node::group& g, pb::StatusResponse& r) {
  const client::status_row row = g.status().own_row();
  r.set_dbsize(static_cast<std::int64_t>(row.store_bytes));
  r.set_dbsizeinuse(static_cast<std::int64_t>(row.store_bytes - row.history_bytes));
  r.set_leader(row.leader.value());
  r.set_raftindex(row.commit.value());
  r.set_raftterm(row.term.value());
  r.set_raftappliedindex(row.applied.value());
  for (const client::member_row& m : g.members().now().rows)
    if (m.id == row.id) r.set_islearner(m.role == client::member_role::learner);
  if (row.leader == node_id()) r.add_errors("etcdserver: no leader");
  const auto raised = [&](node_id id, const char* alarm) {
    r.add_errors("memberID:" + std::to_string(id.value()) + " alarm:" + alarm + " ");
  };
  if (g.is_full()) raised(row.id, "NOSPACE");
  for (const auto& [id, why] : corrupt_members(g)) raised(id, "CORRUPT");
}

/// An alarm lasts as long as its cause.
void fill_alarms(node::group& g, pb::AlarmResponse& r) {
  const auto raised = [&](std::uint64_t id, pb::AlarmType alarm) {
    pb::AlarmMember& a = *r.add_alarms();
    a.set_memberid(id);
    a.set_alarm(alarm);
  };
  if (g.is_full()) raised(r.header().member_id(), pb::NOSPACE);
  for (const auto& [id, why] : corrupt_members(g)) raised(id.value(), pb::CORRUPT);
}

std::optional<grpc_status> lacks_hashes(node::group& g) {
  if (!g.state().is_witness()) return std::nullopt;
  return grpc_status{grpc_code::failed_precondition,
                     "etcdserver: this member is a witness, which holds no data to hash"};
}

/// The hash of the keys at the current revision. Members at the same revision have the same hash.
std::optional<grpc_status> fill_hash(node::group& g, std::int64_t at, pb::HashKVResponse& r) {
  if (auto none = lacks_hashes(g)) return none;
  const kv::store& s = g.state().store();
  const auto now = static_cast<std::int64_t>(s.current().value());
  if (at > now) return status_of(kv::error(kv::errc::future_revision, s.current()));
  if (at > 0 && at < now)
    return grpc_status{grpc_code::out_of_range, "etcdserver: only the current revision has a hash"};
  r.set_hash(short_hash(s.keys_hash()));
  r.set_compact_revision(s.compacted() ? static_cast<std::int64_t>(s.compacted().value()) : -1);
  r.set_hash_revision(now);
  return std::nullopt;
}

/// Nothing: there is no member with this id.
std::optional<client::member_row> row_of(node::group& g, std::uint64_t id) {
  for (client::member_row& row : g.members().now().rows)
    if (row.id == node_id(id)) return std::move(row);
  return std::nullopt;
}

/// Removes the scheme of `http://host:port`. Empty: the URL has another form, or is too long for a member's address.
std::string address_in(const std::string& url) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!url.starts_with(scheme)) continue;
    std::string address = url.substr(scheme.size());
    const bool fits = address.size() <= client::member_address_max && coro::parse_endpoint(address);
    return fits ? address : std::string();
  }
  return {};
}

} // namespace

template <class Answer>
void open_calls::reply_message(node::group& g, const node::reply_to& to, const Answer& r) {
  the_service().reply(g, to, [&](wire::byte_buffer& b) {
    stage_message(b, staged_kind::answer, to.id, [&](wire::byte_buffer& into) { return serialize(into, r); });
  });
}

void open_calls::reply_status(node::group& g, const node::reply_to& to, const grpc_status& s) {
  the_service().reply(g, to, [&](wire::byte_buffer& b) { stage_end(b, to.id, s); });
}

template <class Response>
void open_calls::report(std::int32_t id, const service::access& a,
                        std::function<std::optional<grpc_status>(node::group&, Response&)> make) {
  the_service().call(static_cast<std::uint64_t>(id), 0, report_bytes, true, a,
                     [this, make = std::move(make)](node::group& g, const node::reply_to& to) {
                       Response r;
                       fill(*r.mutable_header(), header_now(the_service().node()));
                       if (const auto refused = make(g, r)) return reply_status(g, to, *refused);
                       reply_message(g, to, r);
                     });
}

/// Only the leader can hand over its leadership.
void open_calls::move_leader(std::int32_t id, const service::access& a, service::time_limits until,
                             std::uint64_t target) {
  the_service().call(
      static_cast<std::uint64_t>(id), 0, report_bytes, true, a,
      [this, by = a.by, until, target](node::group& g, const node::reply_to& to) {
        if (g.soft().role != raft::role::leader)
          return reply_status(g, to, {grpc_code::failed_precondition, "etcdserver: not leader"});
        const auto row = row_of(g, target);
        if (!row || row->role != client::member_role::voter)
          return reply_status(g, to, {grpc_code::failed_precondition, "etcdserver: bad leader transferee"});
        g.transfer_leadership({row->name}, by, until.deadline, [this, to, &g](const node::member_answer& m) {
          if (m.error != wire::request_errc::none) return reply_status(g, to, status_of(m.error, m.text));
          reply_message(g, to, pb::MoveLeaderResponse()); // without a header, as in etcd
        });
      });
}

/// etcd's error for the change. Nothing: the leader decides.
std::optional<grpc_status> open_calls::objection_to(node::group& g, const client::member_change& c,
                                                    const client::member_row* whose) {
  if (c.action == client::member_action::promote && whose->role != client::member_role::learner)
    return grpc_status{grpc_code::failed_precondition, "etcdserver: can only promote a learner member"};
  const std::string& address = c.members.at(0).address;
  const bool taken = !address.empty() && std::ranges::any_of(g.members().now().rows, [&](const auto& row) {
    return row.address == address && (whose == nullptr || row.id != whose->id);
  });
  if (taken) return grpc_status{grpc_code::failed_precondition, "etcdserver: Peer URLs already exists"};
  return std::nullopt;
}

/// The leader makes the change, so other members pass it on.
void open_calls::change_members(node::group& g, const node::reply_to& to, const service::access& whose,
                                service::time_limits until, const client::member_change& change) {
  g.change_members(change, whose.by, until.deadline, [this, to, &g, what = change](const node::member_answer& a) {
    using client::member_action;
    const bool unfit = a.error == wire::request_errc::refused || a.error == wire::request_errc::invalid;
    if (unfit && what.action == member_action::promote)
      return reply_status(g, to,
                          {grpc_code::failed_precondition,
                           "etcdserver: can only promote a learner member which is in sync with leader"});
    if (a.error == wire::request_errc::refused)
      return reply_status(g, to, {grpc_code::failed_precondition, "etcdserver: " + a.text});
    if (a.error != wire::request_errc::none) return reply_status(g, to, status_of(a.error, a.text));
    const auto answered = [&](auto r) {
      fill(*r.mutable_header(), header_now(the_service().node()));
      add_members(r, a.reply, the_service().options());
      return r;
    };
    if (what.action != member_action::add) return reply_message(g, to, answered(pb::MembersResponse()));
    auto r = answered(pb::MemberAddResponse());
    for (const client::member_row& row : a.reply.rows)
      if (row.address == what.members.at(0).address) fill(*r.mutable_member(), row, the_service().options());
    reply_message(g, to, r);
  });
}

void open_calls::change_member(std::int32_t id, const service::access& a, service::time_limits until,
                               std::uint64_t member, client::member_change change) {
  the_service().call(static_cast<std::uint64_t>(id), 0, report_bytes, true, a,
                     [this, a, until, member, change = std::move(change)](node::group& g, const node::reply_to& to) {
                       const auto row = row_of(g, member);
                       if (!row) return reply_status(g, to, {grpc_code::not_found, "etcdserver: member not found"});
                       if (const auto why = objection_to(g, change, &*row)) return reply_status(g, to, *why);
                       client::member_change c = change;
                       c.members.at(0).name = row->name;
                       change_members(g, to, a, until, c);
                     });
}

/// The new member has no name until it starts. Until then its address is its name.
void open_calls::add_member(std::int32_t id, const service::access& a, service::time_limits until,
                            const std::string& address, bool promote) {
  client::member_change change{.action = client::member_action::add,
                               .members = {{.name = address, .address = address, .new_name = {}}},
                               .promote = promote};
  the_service().call(static_cast<std::uint64_t>(id), 0, report_bytes, true, a,
                     [this, a, until, change = std::move(change)](node::group& g, const node::reply_to& to) {
                       if (const auto why = objection_to(g, change, nullptr)) return reply_status(g, to, *why);
                       change_members(g, to, a, until, change);
                     });
}

void open_calls::ask_group(std::int32_t id, const call& c, service::time_limits until, std::string_view message) {
  const auto nothing = std::optional<grpc_status>();
  const auto change = [&](client::member_action what, std::string address = {}) {
    return client::member_change{.action = what,
                                 .members = {{.name = {}, .address = std::move(address), .new_name = {}}}};
  };
  const service::access access{
      .by = c.head.by, .what = errand_of(c.head.what).value_or(kv::errand::maintain), .timeout = c.head.timeout};
  switch (c.head.what) {
  case method::member_list:
    return parse<pb::MemberListRequest>(id, message, [&](const auto& m) {
      service::access whose = access;
      if (the_service().options().open_members_and_renewals) whose.by = node::of_the_member();
      whose.linearizable = m.linearizable();
      report<pb::MemberListResponse>(id, whose, [this, nothing, committed = m.linearizable()](node::group& g, auto& r) {
        add_members(r, committed ? g.members().applied() : g.members().now(), the_service().options());
        return nothing;
      });
    });
  case method::status:
    return report<pb::StatusResponse>(
        id, access, [nothing, version = the_service().options().etcd.version](node::group& g, auto& r) {
          fill_status(g, r);
          r.set_version(version);
          return nothing;
        });
  case method::alarm:
    return parse<pb::AlarmRequest>(id, message, [&](const auto& m) {
      const bool lists = m.action() == pb::AlarmRequest::GET;
      const service::access whose{.by = c.head.by, .what = lists ? access.what : kv::errand::change_cluster};
      report<pb::AlarmResponse>(id, whose,
                                [nothing, old = the_service().options().etcd.before_3_5()](node::group& g, auto& r) {
                                  fill_alarms(g, r);
                                  if (old) r.clear_header();
                                  return nothing;
                                });
    });
  case method::hash:
    return report<pb::HashResponse>(id, access, [=](node::group& g, auto& r) {
      r.set_hash(short_hash(g.state().store().content_hash()));
      return lacks_hashes(g);
    });
  case method::hash_kv:
    return parse<pb::HashKVRequest>(id, message, [&](const auto& m) {
      report<pb::HashKVResponse>(id, access,
                                 [at = m.revision()](node::group& g, auto& r) { return fill_hash(g, at, r); });
    });
  case method::move_leader:
    return parse<pb::MoveLeaderRequest>(id, message,
                                        [&](const auto& m) { move_leader(id, access, until, m.targetid()); });
  case method::member_add:
    return parse<pb::MemberAddRequest>(id, message, [&](const auto& m) {
      const std::string address = m.peerurls_size() == 1 ? address_in(m.peerurls(0)) : std::string();
      if (address.empty())
        return finish(id, {grpc_code::invalid_argument, "etcdserver: given member URLs are invalid"});
      add_member(id, access, until, address, !m.islearner());
    });
  case method::member_remove:
    return parse<pb::MemberRemoveRequest>(id, message, [&](const auto& m) {
      change_member(id, access, until, m.id(), change(client::member_action::remove));
    });
  case method::member_promote:
    return parse<pb::MemberPromoteRequest>(id, message, [&](const auto& m) {
      change_member(id, access, until, m.id(), change(client::member_action::promote));
    });
  case method::member_update:
    return parse<pb::MemberUpdateRequest>(id, message, [&](const auto& m) {
      const std::string address = m.peerurls_size() == 1 ? address_in(m.peerurls(0)) : std::string();
      if (address.empty())
        return finish(id, {grpc_code::invalid_argument, "etcdserver: given member URLs are invalid"});
      change_member(id, access, until, m.id(), change(client::member_action::update, address));
    });
  case method::downgrade:
    return parse<pb::DowngradeRequest>(id, message, [&](const auto& m) {
      report<pb::DowngradeResponse>(id, access, [action = m.action(), version = m.version()](node::group&, auto&) {
        return std::optional(downgrade_refusal(action, version));
      });
    });
  default: // defragment: memory is never fragmented
    return report<pb::DefragmentResponse>(id, access, [=](node::group&, auto& r) {
      r.clear_header(); // as in etcd
      return nothing;
    });
  }
}

} // namespace quorumd::api::etcd
