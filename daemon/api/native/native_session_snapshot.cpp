#include "daemon/api/native/errands.hpp"
#include "daemon/api/native/native_session.hpp"
#include "daemon/node/state/audit_events.hpp"

/// Copies a snapshot for the client.
namespace quorumd::api {

void native_session::take_snapshot(std::uint64_t id, const client::snapshot_request& r) {
  the_service().call(id, 0, 0, false, {by_, errand_of(r)},
                     [this, r, by = by_](node::group& g, const node::reply_to& to) {
                       const auto reply = [this, to, &g, by, opens = r.handle == 0](const node::snapshot_answer& a) {
                         if (opens && a.reply.handle != 0)
                           g.accounts().guard().audit(by, node::audit_of(kv::errand::copy_state));
                         the_service().reply(g, to, [&](wire::byte_buffer& b) {
                           if (a.error == wire::request_errc::none)
                             client::encode_reply(b, to.id, a.reply);
                           else
                             encode(b, to, a.error, a.text, {});
                         });
                       };
                       // A client that requests many pieces and reads none gets this error, and no memory for them.
                       if (!the_service().has_room(to))
                         return reply({.error = wire::request_errc::overloaded,
                                       .text = "read the requested pieces before you ask for more",
                                       .reply = {}});
                       g.copies().ask(r, reply);
                     });
}

} // namespace quorumd::api
