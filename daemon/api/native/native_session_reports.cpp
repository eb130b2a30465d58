#include "daemon/api/native/errands.hpp"
#include "daemon/api/native/native_session.hpp"

/// Requests that a session answers without its group: measurements and profiles.
namespace quorumd::api {

void native_session::take_metrics(std::uint64_t id) {
  if (helpers_.reports == nullptr) return refuse(id, wire::request_errc::invalid, "this node has no measurements");
  if (!the_service().take_place(id)) return;
  const bool begun = helpers_.reports->report(the_service().loop(), [this, id](const client::metrics_reply& m) {
    the_service().leave_place();
    if (broken()) return;
    reply_at_once(id, m);
    wake_writer();
  });
  if (begun) return;
  the_service().leave_place();
  refuse(id, wire::request_errc::overloaded, node::describe(wire::request_errc::overloaded));
}

void native_session::take_profile(std::uint64_t id, const client::profile_request& p) {
  if (helpers_.profiles == nullptr)
    return refuse(id, wire::request_errc::denied, "profiles are available only on the admin socket");
  if (!the_service().is_within_level(id, errand_of(p))) return;
  if (!the_service().take_place(id)) return;
  const auto refused = helpers_.profiles->begin(this, p, the_service().loop(), [this, id](const profiler::outcome& o) {
    the_service().leave_place();
    if (broken()) return;
    if (o.error.empty())
      reply_at_once(id, client::profile_reply{.note = o.note, .bytes = o.bytes});
    else
      refuse(id, wire::request_errc::internal, o.error);
    wake_writer();
  });
  if (!refused) return;
  the_service().leave_place();
  refuse(id, wire::request_errc::invalid, *refused);
}

/// The client has left, so nobody would read its profile.
void native_session::reading_ended() {
  if (helpers_.profiles != nullptr) helpers_.profiles->cancel(this);
  end_watches();
}

} // namespace quorumd::api
