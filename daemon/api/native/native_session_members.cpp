#include "daemon/api/native/errands.hpp"
#include "daemon/api/native/native_session.hpp"
#include "wire/tls/invitation.hpp"

#include <optional>
#include <utility>
#include <variant>

/// Requests that a session passes to its group's member_admin.
namespace quorumd::api {
namespace {

constexpr std::size_t member_row_bytes = 1024; // for texts of usual length

} // namespace

/// False: it is a request of another kind.
bool native_session::take_members(const client::client_request& r, service::time_limits until) {
  using ask =
      std::variant<client::members_request, client::member_change, client::leader_transfer, client::join_request>;
  std::optional<ask> what;
  std::visit(
      [&](const auto& body) {
        if constexpr (std::is_constructible_v<ask, decltype(body)>) what.emplace(body);
      },
      r.body);
  if (!what) return false;
  const std::size_t held = the_service().node().members().size() * member_row_bytes;
  const auto needed = std::visit([](const auto& each) { return errand_of(each); }, *what);
  the_service().call(r.id, 0, held, true, {by_, needed},
                     [this, until, by = by_, what = std::move(*what)](node::group& g, const node::reply_to& to) {
                       const auto reply = [this, to, &g](const node::member_answer& a) {
                         the_service().reply(g, to, [&](wire::byte_buffer& b) {
                           const bool elsewhere = a.error == wire::request_errc::not_leader;
                           if (a.error == wire::request_errc::none)
                             client::encode_reply(b, to.id, a.reply);
                           else
                             encode(b, to, a.error, a.text, elsewhere ? g.leader_address() : std::string_view());
                         });
                       };
                       node::member_admin& admin = g.members();
                       const auto* c = std::get_if<client::member_change>(&what);
                       if (c != nullptr &&
                           the_service().options().admin) // the leader's port may want a certificate or a user
                         g.change_members(*c, by, until.deadline, reply);
                       else if (c != nullptr)
                         g.change_here(*c, by, until.deadline, reply);
                       else if (const auto* t = std::get_if<client::leader_transfer>(&what))
                         g.transfer_leadership(*t, by, until.deadline, reply);
                       else if (const auto* j = std::get_if<client::join_request>(&what))
                         reply(admin.join(*j));
                       else
                         reply({.error = wire::request_errc::none, .text = {}, .reply = admin.now()});
                     });
  return true;
}

void native_session::take_invitation(std::uint64_t id, const client::invitation_request& r) {
  if (r.id.size() != tls::invitation_proof_bytes || r.sealed.size() > tls::invitation_bytes_max ||
      r.name.size() > client::member_name_max)
    return refuse(id, wire::request_errc::invalid, "the invitation is malformed, or its certificates are too large");
  the_service().call(
      id, 0, r.sealed.size(), false, {by_, errand_of(r)},
      [this, r, by = by_](node::group& g, const node::reply_to& to) {
        const bool witness = g.state().is_witness();
        const bool kept = !witness && helpers_.invited.keep(r.id, {r.name, r.sealed, g.now() + r.valid}, g.now());
        if (kept) g.accounts().guard().audit(by, {.action = "invite", .object = r.name});
        the_service().reply(g, to, [&](wire::byte_buffer& b) {
          if (kept)
            return client::encode_reply(
                b, to.id,
                client::invitation_reply{the_service().node().self().client_address, helpers_.invited.terms()});
          encode(b, to, wire::request_errc::refused,
                 witness ? "this node is a witness. Ask another member" : "too many invitations wait at this node", {});
        });
      });
}

} // namespace quorumd::api
