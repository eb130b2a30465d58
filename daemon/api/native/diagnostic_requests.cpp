#include "daemon/api/native/diagnostic_requests.hpp"

namespace quorumd::api {

void diagnostic_requests::take_metrics(std::uint64_t id) {
  if (reports_ == nullptr && service_.node().keyspace_id())
    return replies_.send_error(id, wire::request_errc::refused,
                               "only clients of the keyspace 'default' get this node's measurements");
  if (reports_ == nullptr) return replies_.send_error(id, wire::request_errc::invalid, "this node has no measurements");
  const auto ticket = service_.admission().admit_local(id);
  if (!ticket) return;
  const auto done = [this, id, ticket](const client::metrics_reply& m) {
    replies_.send(id, m);
    ticket->release();
  };
  if (!reports_->report(service_.loop(), service_.options().admin.has_value(), done))
    replies_.send_error(id, wire::request_errc::overloaded, node::describe(wire::request_errc::overloaded));
}

void diagnostic_requests::take_profile(std::uint64_t id, const client::profile_request& p) {
  if (profiles_ == nullptr)
    return replies_.send_error(id, wire::request_errc::denied, "profiles are available only on the admin socket");
  if (!service_.rights().is_within_level(id, kv::action::maintain)) return;
  const auto ticket = service_.admission().admit_local(id);
  if (!ticket) return;
  const auto refused = profiles_->begin(this, p, service_.loop(), [this, id, ticket](const profiler::outcome& o) {
    if (o.error.empty())
      replies_.send(id, client::profile_reply{.note = o.note, .bytes = o.bytes});
    else
      replies_.send_error(id, wire::request_errc::internal, o.error);
    ticket->release();
  });
  if (refused) replies_.send_error(id, wire::request_errc::invalid, *refused);
}

void diagnostic_requests::cancel() {
  if (profiles_ != nullptr) profiles_->cancel(this);
}

} // namespace quorumd::api
