#include "daemon/api/native/admin_requests.hpp"

#include "daemon/api/native/required_right.hpp"
#include "daemon/api/native/site_reports.hpp"
#include "daemon/api/session/cluster_admin.hpp"
#include "daemon/replication/link/marks/copy_report.hpp"
#include "wire/peer_message.hpp"
#include "wire/tls/invitation.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::api {
namespace {

// The memory that a request takes until it is answered, for texts of usual length.
constexpr std::size_t status_row_bytes = 2048;
constexpr std::size_t member_row_bytes = 1024;
constexpr std::size_t watchers_bytes = 512;
constexpr std::size_t charter_bytes = 8192;
constexpr std::size_t links_bytes = client::link_rows_max * 256;
constexpr std::size_t keyspace_row_bytes = 256;

// --- on the group's loop ---
template <class Body>
void send_body(const group_reply& reply, const Body& body) {
  reply.send([&](wire::byte_buffer& b) { client::encode_reply(b, reply.id(), body); });
}

void send_error(const group_reply& reply, wire::request_errc why, std::string_view text, std::string_view leader = {}) {
  send_body(reply, client::client_error{.code = why, .text = text, .leader = leader, .store = {}});
}

node::member_receiver members_sender(const cluster_admin& admin, const group_reply& reply) {
  return [admin, reply](const node::member_answer& a) {
    if (a.error == wire::request_errc::none) return send_body(reply, reply.as_reached(a.reply));
    const bool elsewhere = a.error == wire::request_errc::not_leader;
    send_error(reply, a.error, a.text, elsewhere ? admin.leader_address() : std::string_view());
  };
}

void send_status_rows(const cluster_admin& admin, const group_reply& reply, bool all) {
  const auto send = [reply](std::vector<client::status_row> rows) {
    // The command line dials these addresses.
    if (const auto& route = reply.options().route)
      for (client::status_row& row : rows) row.address = route->address_for(row.id, row.address);
    send_body(reply, client::status_reply{.rows = std::move(rows)});
  };
  if (all)
    admin.collect_status(send);
  else
    send({admin.own_status()});
}

void keep_invitation(const cluster_admin& admin, const group_reply& reply, invitations& all,
                     const client::invitation_request& r) {
  switch (admin.invite(all, r)) {
  case cluster_admin::invited::kept:
    return send_body(reply, client::invitation_reply{reply.node().self().client_address, all.terms()});
  case cluster_admin::invited::at_witness:
    return send_error(reply, wire::request_errc::refused, "this node is a witness. Ask another member");
  case cluster_admin::invited::too_many:
    return send_error(reply, wire::request_errc::refused, "too many invitations wait at this node");
  }
}

void send_snapshot_piece(const cluster_admin& admin, const group_reply& reply, const client::snapshot_request& r) {
  // A client that requests many pieces and reads none gets this error, and no memory for them.
  if (!reply.has_room())
    return send_error(reply, wire::request_errc::overloaded, "read the requested pieces before you ask for more");
  // The own format holds all keyspaces.
  const auto format = reply.node().keyspace_id() ? node::snapshot_format::etcd : node::snapshot_format::own;
  admin.read_snapshot(r, format, [reply](const node::snapshot_answer& a) {
    if (a.error == wire::request_errc::none)
      send_body(reply, a.reply);
    else
      send_error(reply, a.error, a.text);
  });
}

void send_clients(const cluster_admin& admin, const group_reply& reply, const client_survey& survey,
                  const client::clients_request& r) {
  const auto within = admin.visible_clients();
  if (!within)
    return send_error(reply, wire::request_errc::refused,
                      "this member does not know the users, so only an admin socket shows its clients");
  const bool is_asked = survey.try_ask(r, *within, [admin, reply, r](client::clients_reply found) {
    reply.node().call([admin, reply, r, found = std::move(found)](node::keyspace&) mutable {
      admin.hide_prefixes(found);
      admin.audit_closing(r, found);
      send_body(reply, found);
    });
  });
  if (!is_asked) send_error(reply, wire::request_errc::shutting_down, "the node is stopping");
}

void send_log(const cluster_admin& admin, const group_reply& reply, const client::log_request& r) {
  admin.read_log(r, reply.node().self().cluster, [reply](const node::log_answer& a) {
    if (a.error != wire::request_errc::none) return send_error(reply, a.error, a.text);
    if (!reply.has_room())
      return send_error(reply, wire::request_errc::overloaded, "read the requested entries before you ask for more");
    send_body(reply, a.reply);
  });
}

} // namespace

template <class Ask>
void admin_requests::ask_for_rows(const request_head& h, kv::action right, std::size_t row_bytes, Ask ask) {
  ask_admin(service_, h.id, service_.node().members().size() * row_bytes, true, {h.by, right}, std::move(ask));
}

void admin_requests::take(const request_head& h, const client::status_request& r) {
  ask_for_rows(h, required_right(r), status_row_bytes,
               [all = r.all](const auto& admin, const auto& reply) { send_status_rows(admin, reply, all); });
}

void admin_requests::take(const request_head& h, const client::members_request& r) {
  ask_for_rows(h, required_right(r), member_row_bytes,
               [](const auto& admin, const auto& reply) { send_body(reply, reply.as_reached(admin.members())); });
}

void admin_requests::take(const request_head& h, const client::member_change& r) {
  ask_for_rows(h, required_right(r), member_row_bytes,
               [r, how = as_follower(), until = h.deadline](const auto& admin, const auto& reply) {
                 admin.change_members(r, how, until, members_sender(admin, reply));
               });
}

void admin_requests::take(const request_head& h, const client::leader_transfer& r) {
  ask_for_rows(h, required_right(r), member_row_bytes,
               [r, how = as_follower(), until = h.deadline](const auto& admin, const auto& reply) {
                 admin.transfer_leadership(r, how, until, members_sender(admin, reply));
               });
}

void admin_requests::take(const request_head& h, const client::join_request& r) {
  ask_for_rows(h, required_right(r), member_row_bytes, [r, until = h.deadline](const auto& admin, const auto& reply) {
    admin.join(r, until, members_sender(admin, reply));
  });
}

void admin_requests::take(const request_head& h, const client::invitation_request& r) {
  if (service_.node().keyspace_id() && !service_.options().admin)
    return replies_.refuse(h.id, wire::request_errc::refused, "only clients of the keyspace 'default' invite members");
  if (r.id.size() != tls::invitation_proof_bytes || r.sealed.size() > tls::invitation_bytes_max ||
      r.name.size() > client::member_name_max)
    return replies_.refuse(h.id, wire::request_errc::invalid,
                           "the invitation is malformed, or its certificates are too large");
  ask_admin(service_, h.id, r.sealed.size(), false, {h.by, required_right(r)},
            [r, &all = invited_](const auto& admin, const auto& reply) { keep_invitation(admin, reply, all, r); });
}

void admin_requests::take(const request_head& h, const client::snapshot_request& r) {
  ask_admin(service_, h.id, 0, false, {h.by, required_right(r)},
            [r](const auto& admin, const auto& reply) { send_snapshot_piece(admin, reply, r); });
}

void admin_requests::take(const request_head& h, const client::log_request& r) {
  ask_admin(service_, h.id, 0, false, {h.by, required_right(r)},
            [r](const auto& admin, const auto& reply) { send_log(admin, reply, r); });
}

void admin_requests::take(const request_head& h, const client::watchers_request& r) {
  ask_admin(
      service_, h.id, r.key.size() + watchers_bytes, false, {h.by, required_right(r)},
      [key = std::string(r.key)](const auto& admin, const auto& reply) { send_body(reply, admin.watchers(key)); });
}

void admin_requests::take(const request_head& h, const client::links_request& r) {
  ask_admin(service_, h.id, links_bytes, false, {h.by, required_right(r)},
            [](const auto& admin, const auto& reply) { send_body(reply, admin.links()); });
}

void admin_requests::take(const request_head& h, const client::clients_request& r) {
  ask_admin(service_, h.id, wire::relayed_bytes_max, false, {h.by, required_right(r)},
            [r, &survey = survey_](const auto& admin, const auto& reply) { send_clients(admin, reply, survey, r); });
}

void admin_requests::take(const request_head& h, const client::site_report& r) {
  if (const auto level = service_.options().admin; level && *level != kv::admin_level::all)
    return replies_.refuse(h.id, wire::request_errc::denied,
                           "a site's report needs the level 'all' of the admin socket");
  const link::moment now = link::moment_of(service_.loop().timers().the_clock(), service_.node().self().boot);
  service_.call(h.id, 0, kv::mark_bytes_max, false, {h.by, required_right(r)},
                [out = &service_.outbox(), by = h.by, until = h.deadline, r, now](node::keyspace& space,
                                                                                  const node::reply_to& to) {
                  if (take_site_report(space, to, by, until, r.site, now)) return;
                  send_error(group_reply(*out, space, to), wire::request_errc::refused,
                             "the caller is no site: see 'quorumd link allow'");
                });
}

void admin_requests::meet_old_link(const node::credentials_ref& by) {
  if (!by || service_.loop().now() < ignores_old_link_until_) return;
  ignores_old_link_until_ = service_.loop().now() + std::chrono::seconds(5);
  const link::moment now = link::moment_of(service_.loop().timers().the_clock(), service_.node().self().boot);
  service_.node().call(
      [by, until = ignores_old_link_until_, now](node::keyspace& space) { drop_stale_report(space, by, until, now); });
}

void admin_requests::take(const request_head& h, const client::charter_request& r) {
  if (!r.approves.empty() && !service_.options().admin)
    return replies_.refuse(h.id, wire::request_errc::refused,
                           "only the admin socket approves a charter: run the command on the member's machine");
  ask_admin(service_, h.id, r.approves.size() + charter_bytes, false, {h.by, required_right(r)},
            [r, until = h.deadline](const auto& admin, const auto& reply) {
              admin.ask_charter(r, until, [reply](const node::charter_answer& a) {
                if (a.error == wire::request_errc::none) return send_body(reply, a.reply);
                send_error(reply, a.error, a.text);
              });
            });
}

void admin_requests::take(const request_head& h, const client::member_question& r) {
  if (!service_.options().admin)
    return replies_.refuse(h.id, wire::request_errc::invalid, "only the admin socket passes questions on to members");
  const auto* watchers = std::get_if<client::watchers_request>(&r.what);
  const std::string_view key = watchers == nullptr ? "" : watchers->key;
  ask_admin(service_, h.id, key.size() + wire::relayed_bytes_max, false, {h.by, required_right(r)},
            [r, key = std::string(key), until = h.deadline](const auto& admin, const auto& reply) {
              client::member_question kept = r;
              if (auto* w = std::get_if<client::watchers_request>(&kept.what)) w->key = key; // the frame is gone
              admin.ask_member(kept, until, [admin, reply, what = r.what](const node::relayed_reply& answer) {
                const auto* const asked = std::get_if<client::clients_request>(&what);
                if (const auto* found = std::get_if<client::clients_reply>(&answer); found && asked)
                  admin.audit_closing(*asked, *found);
                std::visit([&](const auto& body) { send_body(reply, body); }, answer);
              });
            });
}

void admin_requests::take(const request_head& h, const client::keyspace_request& r) {
  const kv::action right = required_right(r);
  const bool changes = right == kv::action::change_cluster;
  const session_options& o = service_.options();
  // A change can delete keys, or admit clients to them.
  if (changes && o.admin && *o.admin != kv::admin_level::all) {
    service_.node().audit({.action = "change keyspaces",
                           .object = r.name,
                           .user = o.own->name,
                           .from = o.own->from,
                           .missing = "the level all"});
    return replies_.refuse(h.id, wire::request_errc::refused,
                           o.own->name + " needs the level all in admin.users or admin.groups for this");
  }
  const std::size_t rows = changes || r.action == client::keyspace_action::show ? 1 : client::keyspace_rows_max;
  // The function is copied on its way, and a part of a snapshot is large.
  ask_admin(service_, h.id, r.bytes.size() + rows * keyspace_row_bytes, false, {h.by, right},
            [kept = std::make_shared<const client::keyspace_request>(r), until = h.deadline](const auto& admin,
                                                                                             const auto& reply) {
              admin.ask_keyspaces(*kept, until, [admin, reply](const node::keyspaces_answer& a) {
                if (a.error == wire::request_errc::none) return send_body(reply, a.reply);
                const bool elsewhere = a.error == wire::request_errc::not_leader;
                send_error(reply, a.error, a.text, elsewhere ? admin.leader_address() : std::string_view());
              });
            });
}

} // namespace quorumd::api
