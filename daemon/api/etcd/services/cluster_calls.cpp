#include "coro/net.hpp"
#include "daemon/api/etcd/services/admin_call.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "daemon/node/keyspace/accounts/operators.hpp"
#include "rpc.pb.h"
#include "wire/member_endpoints.hpp"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <cstdint>
#include <format>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

// --- on the group's loop ---
/// A member without URLs has only an address. This node's own use of TLS then gives the scheme.
std::string urls_or(const std::string& urls, const std::string& address, bool tls) {
  if (!urls.empty() || address.empty()) return urls;
  if (address.starts_with("unix://")) return (tls ? "unixs" : "unix") + address.substr(address.find(':'));
  return (tls ? "https://" : "http://") + address;
}

void fill_member(pb::Member& m, const client::member_row& row, const session_options& o) {
  m.set_id(row.id.value());
  const bool has_started = row.name != row.address;
  if (has_started) m.set_name(row.name);
  const std::string peer_urls = urls_or(row.urls, row.address, o.https_peers);
  for (const auto url : absl::StrSplit(peer_urls, ',', absl::SkipEmpty())) m.add_peerurls(std::string(url));
  const std::string client_urls = urls_or(row.client_urls, row.client_address, o.https_clients);
  for (const auto url : absl::StrSplit(client_urls, ',', absl::SkipEmpty())) m.add_clienturls(std::string(url));
  // A member that was added as a voter shows as a learner only while it catches up.
  m.set_islearner(row.role == client::member_role::learner && (has_started || !row.promotes));
}

template <class Response>
Response members_response(const group_reply& reply, const client::members_reply& all) {
  auto r = response_for<Response>(reply);
  r.mutable_header()->set_revision(0); // as in etcd
  const client::members_reply reached = reply.as_reached(all);
  for (const client::member_row& row : reached.rows) fill_member(*r.add_members(), row, reply.options());
  return r;
}

/// etcd's error for the change. Nothing: the leader decides.
std::optional<grpc_status> objection_to(const cluster_admin& admin, const client::member_change& c,
                                        const std::optional<client::member_row>& whose) {
  if (c.action != client::member_action::add && !whose)
    return grpc_status{grpc_code::not_found, "etcdserver: member not found"};
  if (c.action == client::member_action::promote && whose->role != client::member_role::learner)
    return grpc_status{grpc_code::failed_precondition, "etcdserver: can only promote a learner member"};
  for (const coro::endpoint& at : wire::endpoints_of(c.members.at(0).address, c.members.at(0).urls))
    for (const client::member_row& row : admin.members().rows)
      if (wire::is_at(row.address, row.urls, coro::to_string(at)) && (!whose || row.id != whose->id))
        return grpc_status{grpc_code::failed_precondition, "etcdserver: Peer URLs already exists"};
  return std::nullopt;
}

void send_changed(const group_reply& reply, const client::member_change& c, const node::member_answer& a) {
  const bool unfit = a.error == wire::request_errc::refused || a.error == wire::request_errc::invalid;
  if (unfit && c.action == client::member_action::promote && a.detail != client::error_detail::operators_only)
    return send_status(reply, {grpc_code::failed_precondition,
                               "etcdserver: can only promote a learner member which is in sync with leader"});
  if (a.error == wire::request_errc::refused)
    return send_status(reply, {grpc_code::failed_precondition, std::format("etcdserver: {}", a.text)});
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
  // The update may begin a move to another scheme, after which no node could guess the schemes of the others.
  if (c.action == client::member_action::update)
    for (const client::member_row& row : admin.members().rows)
      if (row.urls.empty() && row.id != *member)
        c.members.push_back({.name = row.name,
                             .address = row.address,
                             .new_name = {},
                             .urls = urls_or({}, row.address, reply.options().https_peers)});
  admin.change_members(c, cluster_admin::at_follower::forward, deadline,
                       [reply, c](const node::member_answer& a) { send_changed(reply, c, a); });
}

// --- on the connection's loop ---
/// A member at these URLs. Its address is the first that other machines can reach. Nothing: a URL is invalid.
std::optional<client::member_spec> member_at(std::vector<std::string> urls) {
  std::ranges::sort(urls);
  client::member_spec m{.name = {}, .address = {}, .new_name = {}, .urls = absl::StrJoin(urls, ",")};
  bool is_local = true;
  for (const std::string& url : urls) {
    const auto at = coro::parse_url(url);
    if (!at) return std::nullopt;
    const bool stays_here = at->host == "localhost" || at->host == "::1" || at->host.starts_with("127.");
    if (!m.address.empty() && (stays_here || !is_local)) continue;
    m.address = coro::to_string(*at);
    is_local = stays_here;
  }
  const bool fits = m.address.size() <= client::member_address_max && m.urls.size() <= client::member_urls_max;
  return fits && !urls.empty() ? std::optional(m) : std::nullopt;
}

/// Calls `use` with the message and the member at its peer URLs.
template <class Message, class Use>
void parse_with_member(const call_request& r, Use use) {
  r.parse<Message>([&](const Message& m) {
    const auto member = member_at({m.peerurls().begin(), m.peerurls().end()});
    if (!member) return r.finish({grpc_code::invalid_argument, "etcdserver: given member URLs are invalid"});
    use(m, *member);
  });
}

void ask_for_change(const call_request& r, client::member_change c, std::optional<node_id> member) {
  answer_in_group(r, access_of(r),
                  [c = std::move(c), member, deadline = r.until().deadline](const auto& admin, const auto& reply) {
                    apply_change(admin, reply, c, member, deadline);
                  });
}

/// The new member has no name until it starts. Until then its address is its name.
void add_member(const call_request& r, client::member_spec m, bool promote) {
  m.name = m.address;
  ask_for_change(r, {.action = client::member_action::add, .members = {std::move(m)}, .promote = promote},
                 std::nullopt);
}

void change_member(const call_request& r, client::member_action what, std::uint64_t id, client::member_spec m) {
  ask_for_change(r, {.action = what, .members = {std::move(m)}}, node_id(id));
}

void list_members(const call_request& r, bool linearizable) {
  service::access a = access_of(r);
  if (r.the_service().options().opens_members_and_renewals()) a.by = node::of_the_member();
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
    return parse_with_member<pb::MemberAddRequest>(
        r, [&](const auto& m, const auto& member) { add_member(r, member, !m.islearner()); });
  case method::member_update:
    return parse_with_member<pb::MemberUpdateRequest>(
        r, [&](const auto& m, const auto& member) { change_member(r, member_action::update, m.id(), member); });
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
