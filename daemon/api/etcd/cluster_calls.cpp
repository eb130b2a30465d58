#include "daemon/api/etcd/cluster_calls.hpp"

#include "coro/net.hpp"
#include "daemon/api/etcd/admin_call.hpp"

#include "rpc.pb.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

// --- on the group's loop ---
void fill_member(pb::Member& m, const client::member_row& row, const session_options& o) {
  m.set_id(row.id.value());
  if (row.name != row.address) m.set_name(row.name); // a member without a name has not started yet
  m.add_peerurls((o.https_peers ? "https://" : "http://") + row.address);
  if (!row.client_address.empty()) m.add_clienturls((o.https_clients ? "https://" : "http://") + row.client_address);
  m.set_islearner(row.role == client::member_role::learner);
}

template <class Response>
Response members_response(const group_reply& reply, const client::members_reply& all) {
  auto r = response_for<Response>(reply);
  r.mutable_header()->set_revision(0); // as in etcd
  for (const client::member_row& row : all.rows) fill_member(*r.add_members(), row, reply.options());
  return r;
}

/// etcd's error for the change. Nothing: the leader decides.
std::optional<grpc_status> objection_to(const cluster_admin& admin, const client::member_change& c,
                                        const std::optional<client::member_row>& whose) {
  if (c.action != client::member_action::add && !whose)
    return grpc_status{grpc_code::not_found, "etcdserver: member not found"};
  if (c.action == client::member_action::promote && whose->role != client::member_role::learner)
    return grpc_status{grpc_code::failed_precondition, "etcdserver: can only promote a learner member"};
  const std::string& address = c.members.at(0).address;
  const bool taken = !address.empty() && std::ranges::any_of(admin.members().rows, [&](const auto& row) {
    return row.address == address && (!whose || row.id != whose->id);
  });
  if (taken) return grpc_status{grpc_code::failed_precondition, "etcdserver: Peer URLs already exists"};
  return std::nullopt;
}

void send_changed(const group_reply& reply, const client::member_change& c, const node::member_answer& a) {
  const bool unfit = a.error == wire::request_errc::refused || a.error == wire::request_errc::invalid;
  if (unfit && c.action == client::member_action::promote)
    return send_status(reply, {grpc_code::failed_precondition,
                               "etcdserver: can only promote a learner member which is in sync with leader"});
  if (a.error == wire::request_errc::refused)
    return send_status(reply, {grpc_code::failed_precondition, "etcdserver: " + a.text});
  if (a.error != wire::request_errc::none) return send_status(reply, status_of(a.error, a.text));
  if (c.action != client::member_action::add)
    return send_response(reply, members_response<pb::MembersResponse>(reply, a.reply));
  auto r = members_response<pb::MemberAddResponse>(reply, a.reply);
  for (const client::member_row& row : a.reply.rows)
    if (row.address == c.members.at(0).address) fill_member(*r.mutable_member(), row, reply.options());
  send_response(reply, r);
}

/// `member` is the id of the member to change. A new one has none.
void apply_change(const cluster_admin& admin, const group_reply& reply, client::member_change c,
                  std::optional<node_id> member, coro::time_point deadline) {
  const auto whose = member ? admin.member(*member) : std::nullopt;
  if (const auto why = objection_to(admin, c, whose)) return send_status(reply, *why);
  if (whose) c.members.at(0).name = whose->name;
  admin.change_members(c, cluster_admin::at_follower::forward, deadline,
                       [reply, c](const node::member_answer& a) { send_changed(reply, c, a); });
}

// --- on the connection's loop ---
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

/// Calls `use` with the message and the address in its only peer URL.
template <class Message, class Use>
void parse_with_address(const call_request& r, Use use) {
  r.parse<Message>([&](const Message& m) {
    const std::string address = m.peerurls_size() == 1 ? address_in(m.peerurls(0)) : std::string();
    if (address.empty()) return r.finish({grpc_code::invalid_argument, "etcdserver: given member URLs are invalid"});
    use(m, address);
  });
}

void ask_for_change(const call_request& r, client::member_change c, std::optional<node_id> member) {
  answer_in_group(r, access_of(r),
                  [c = std::move(c), member, deadline = r.until().deadline](const auto& admin, const auto& reply) {
                    apply_change(admin, reply, c, member, deadline);
                  });
}

/// The new member has no name until it starts. Until then its address is its name.
void add_member(const call_request& r, const std::string& address, bool promote) {
  ask_for_change(r,
                 {.action = client::member_action::add,
                  .members = {{.name = address, .address = address, .new_name = {}}},
                  .promote = promote},
                 std::nullopt);
}

void change_member(const call_request& r, client::member_action what, std::uint64_t id, const std::string& address) {
  ask_for_change(r, {.action = what, .members = {{.name = {}, .address = address, .new_name = {}}}}, node_id(id));
}

void list_members(const call_request& r, bool linearizable) {
  service::access a = access_of(r);
  if (r.the_service().options().open_members_and_renewals) a.by = node::of_the_member();
  a.linearizable = linearizable;
  answer_in_group(r, a, [linearizable](const cluster_admin& admin, const group_reply& reply) {
    const client::members_reply all = linearizable ? admin.applied_members() : admin.members();
    send_response(reply, members_response<pb::MemberListResponse>(reply, all));
  });
}

} // namespace

void serve_cluster(const call_request& r) {
  using client::member_action;
  switch (r.head().what) {
  case method::member_add:
    return parse_with_address<pb::MemberAddRequest>(
        r, [&](const auto& m, const std::string& address) { add_member(r, address, !m.islearner()); });
  case method::member_update:
    return parse_with_address<pb::MemberUpdateRequest>(r, [&](const auto& m, const std::string& address) {
      change_member(r, member_action::update, m.id(), address);
    });
  case method::member_remove:
    return r.parse<pb::MemberRemoveRequest>(
        [&](const auto& m) { change_member(r, member_action::remove, m.id(), {}); });
  case method::member_promote:
    return r.parse<pb::MemberPromoteRequest>(
        [&](const auto& m) { change_member(r, member_action::promote, m.id(), {}); });
  default:
    return r.parse<pb::MemberListRequest>([&](const auto& m) { list_members(r, m.linearizable()); });
  }
}

} // namespace quorumd::api::etcd
