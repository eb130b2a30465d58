#include "daemon/api/native/admin_requests.hpp"

#include "daemon/api/native/site_reports.hpp"
#include "daemon/api/session/cluster_admin.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/marks/copy_report.hpp"
#include "wire/peer_message.hpp"
#include "wire/tls/invitation.hpp"

#include <format>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::api {
namespace {

using wire::request_errc;

// --- on the connection's loop ---

struct objection {
  request_errc code = request_errc::none;
  std::string text{};
};

objection objection_to(const auto&, service&) {
  return {};
}

objection objection_to(const client::invitation_request& r, service& s) {
  if (s.node().keyspace_id() && !s.options().admin)
    return {request_errc::refused, "only clients of the keyspace 'default' invite members"};
  if (r.id.size() != tls::invitation_proof_bytes || r.sealed.size() > tls::invitation_bytes_max ||
      r.name.size() > client::member_name_max)
    return {request_errc::invalid, "the invitation is malformed, or its certificates are too large"};
  return {};
}

objection objection_to(const client::site_report&, service& s) {
  if (s.options().admin.value_or(kv::admin_level::all) == kv::admin_level::all) return {};
  return {request_errc::denied, "a site's report needs the level 'all' of the admin socket"};
}

objection objection_to(const client::charter_request& r, service& s) {
  if (r.approves.empty() || s.options().admin) return {};
  return {request_errc::refused, "only the admin socket approves a charter: run the command on the member's machine"};
}

objection objection_to(const client::member_question&, service& s) {
  if (s.options().admin) return {};
  return {request_errc::invalid, "only the admin socket passes questions on to members"};
}

/// A change can delete keys, or admit clients to them.
objection objection_to(const client::keyspace_request& r, service& s) {
  const session_options& o = s.options();
  if (!r.rules().changes || o.admin.value_or(kv::admin_level::all) == kv::admin_level::all) return {};
  s.node().audit({.action = "change keyspaces",
                  .object = r.name,
                  .user = o.own->name,
                  .from = o.own->from,
                  .missing = "the level all"});
  return {request_errc::refused,
          std::format("{} needs the level all in admin.users or admin.groups for this", o.own->name)};
}

/// False: the request was refused.
bool has_good_command(const auto&, std::uint64_t, service&, direct_replies&) {
  return true;
}

bool has_good_command(const client::receipt_request& r, std::uint64_t id, service& s, direct_replies& replies) {
  const auto c = kv::decode_command(std::as_bytes(std::span(r.command)));
  if (!c) replies.send_error(id, request_errc::invalid, c.error().what());
  return c && s.is_good(id, c->what);
}

// --- on the group's loop ---

/// An admin request whose caller has the right. Copies stand for the same request, and one of them must answer it.
struct admin_call {
  admin_requests::request_head head;
  node::keyspace& space;
  cluster_admin admin;
  group_reply reply;
  invitations& invited;
  const client_survey& survey;

  void send(const auto& body) const {
    reply.send([&](wire::byte_buffer& b) { client::encode_reply(b, reply.id(), body); });
  }
  void refuse(request_errc why, std::string_view text) const { send(client::client_error{.code = why, .text = text}); }
  template <class Reply>
  void send(const node::admin_answer<Reply>& a) const {
    if (a.error == request_errc::none) return send(a.reply);
    // Only the leader changes members and keyspaces. Any member that is ready serves the other requests.
    constexpr bool needs_leader =
        std::same_as<Reply, client::members_reply> || std::same_as<Reply, client::keyspaces_reply>;
    const std::string_view leader =
        needs_leader && a.error == request_errc::not_leader ? admin.leader_address() : std::string_view();
    send(client::client_error{.code = a.error, .text = a.text, .leader = leader, .detail = a.detail});
  }

  /// A receiver that sends the answer.
  [[nodiscard]] auto sender() const {
    return [*this](const auto& answer) { send(answer); };
  }
  [[nodiscard]] node::member_receiver members_sender() const {
    return [*this](node::member_answer a) {
      a.reply = reply.as_reached(std::move(a.reply));
      send(a);
    };
  }
  /// A user of the admin socket cannot ask the leader instead: its port may want a certificate or a user.
  [[nodiscard]] node::at_follower at_follower() const {
    return reply.options().admin ? node::at_follower::forward : node::at_follower::refuse;
  }
};

void serve(const client::status_request& r, const admin_call& c) {
  const auto send = [c](std::vector<client::status_row> rows) {
    // The command line dials these addresses.
    if (const auto& route = c.reply.options().route)
      for (client::status_row& row : rows) row.address = route->address_for(row.id, row.address);
    c.send(client::status_reply{.rows = std::move(rows)});
  };
  if (r.all)
    c.admin.collect_status(send);
  else
    send({c.admin.own_status()});
}

void serve(const client::members_request&, const admin_call& c) {
  c.send(c.reply.as_reached(c.admin.members()));
}

void serve(const client::member_change& r, const admin_call& c) {
  c.admin.change_members(r, c.at_follower(), c.head.deadline, c.members_sender());
}

void serve(const client::leader_transfer& r, const admin_call& c) {
  c.admin.transfer_leadership(r, c.at_follower(), c.head.deadline, c.members_sender());
}

void serve(const client::join_request& r, const admin_call& c) {
  c.admin.join(r, c.head.deadline, c.members_sender());
}

void serve(const client::invitation_request& r, const admin_call& c) {
  if (c.space.is_witness()) return c.refuse(request_errc::refused, "this node is a witness. Ask another member");
  if (!c.invited.keep(r.id, {r.name, r.sealed, c.space.now() + r.valid}, c.space.now()))
    return c.refuse(request_errc::refused, "too many invitations wait at this node");
  c.space.accounts().guard().audit(c.head.by, {.action = "invite", .object = r.name});
  c.send(client::invitation_reply{c.reply.node().self().client_address, c.invited.terms()});
}

void serve(const client::snapshot_request& r, const admin_call& c) {
  // A client that requests many pieces and reads none gets this error, and no memory for them.
  if (!c.reply.has_room())
    return c.refuse(request_errc::overloaded, "read the requested pieces before you ask for more");
  // The own format holds all keyspaces.
  c.admin.read_snapshot(r, c.space.id() ? node::snapshot_format::etcd : node::snapshot_format::own, c.sender());
}

void serve(const client::log_request& r, const admin_call& c) {
  c.admin.read_log(r, c.reply.node().self().cluster, [c](const node::log_answer& a) {
    if (a.error != request_errc::none || c.reply.has_room()) return c.send(a);
    c.refuse(request_errc::overloaded, "read the requested entries before you ask for more");
  });
}

void serve(const client::watchers_request& r, const admin_call& c) {
  c.send(client::watchers_reply{.ranges = c.space.watchers_of(r.key, client::watchers_named_max)});
}

void serve(const client::links_request&, const admin_call& c) {
  c.send(c.space.cluster().links());
}

void serve(const client::clients_request& r, const admin_call& c) {
  const auto within = c.admin.visible_clients();
  if (!within)
    return c.refuse(request_errc::refused,
                    "this member does not know the users, so only an admin socket shows its clients");
  const bool is_asked = c.survey.try_ask(r, *within, [c, r](client::clients_reply found) {
    c.reply.node().call([c, r, found = std::move(found)](node::keyspace&) mutable {
      c.admin.hide_prefixes(found);
      c.admin.audit_closing(r, found);
      c.send(found);
    });
  });
  if (!is_asked) c.refuse(request_errc::shutting_down, "the node is stopping");
}

void serve(const client::site_report& r, const admin_call& c) {
  const link::moment now = link::moment_of(c.reply.clock(), c.reply.node().self().boot);
  if (!take_site_report(c.space, c.reply.to(), c.head.by, c.head.deadline, r.site, now))
    c.refuse(request_errc::refused, "the caller is no site: see 'quorumd link allow'");
}

void serve(const client::charter_request& r, const admin_call& c) {
  c.admin.ask_charter(r, c.head.deadline, c.sender());
}

void serve(const client::receipt_request& r, const admin_call& c) {
  c.admin.ask_receipt(r, c.head.deadline, c.reply, c.sender());
}

void serve(const client::member_question& r, const admin_call& c) {
  c.admin.ask_member(r, c.head.deadline, [c, what = r.what](const node::relayed_reply& answer) {
    const auto* const asked = std::get_if<client::clients_request>(&what);
    if (const auto* found = std::get_if<client::clients_reply>(&answer); found && asked)
      c.admin.audit_closing(*asked, *found);
    std::visit(c.sender(), answer);
  });
}

void serve(const client::keyspace_request& r, const admin_call& c) {
  c.admin.ask_keyspaces(r, c.head.deadline, c.sender());
}

} // namespace

template <client::admin_request Request>
void admin_requests::pass_on(const request_head& h, Request r) {
  if (const objection no = objection_to(r, service_); no.code != request_errc::none)
    return replies_.send_error(h.id, no.code, no.text);
  if (!has_good_command(r, h.id, service_, replies_)) return;
  const client::request_rules rules = r.rules();
  const bool lists_members = rules.bytes_per_member != 0;
  const std::size_t bytes =
      rules.bytes + (lists_members ? rules.bytes_per_member * service_.node().members().size() : 0);
  service_.call(h.id, 0, bytes, lists_members, {h.by, rules.right},
                [this, h, r = std::move(r)](node::keyspace& space, const node::reply_to& to) {
                  serve(r, admin_call{h, space, {space, h.by}, {service_.outbox(), space, to}, invited_, survey_});
                });
}

void admin_requests::take(const request_head& h, client::request_body body) {
  service_.loop().assert_here();
  const auto take_one = [&]<class Request>(Request& r) {
    QUORUMD_INVARIANT(client::admin_request<Request>, "the session serves all other requests");
    if constexpr (client::admin_request<Request>) pass_on(h, std::move(r));
  };
  std::visit(take_one, body);
}

} // namespace quorumd::api
