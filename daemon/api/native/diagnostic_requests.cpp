#include "daemon/api/native/diagnostic_requests.hpp"

#include "daemon/api/native/required_right.hpp"

namespace quorumd::api {

void diagnostic_requests::take_metrics(std::uint64_t id) {
  if (reports_ == nullptr && service_.node().keyspace_id())
    return replies_.refuse(id, wire::request_errc::refused,
                           "only clients of the keyspace 'default' get this node's measurements");
  if (reports_ == nullptr) return replies_.refuse(id, wire::request_errc::invalid, "this node has no measurements");
  if (!service_.admission().take_place(id)) return;
  const bool begun = reports_->report(service_.loop(), service_.options().admin.has_value(),
                                      [this, id](const client::metrics_reply& m) {
                                        service_.admission().leave_place();
                                        if (!writer_.can_write()) return;
                                        replies_.send(id, m);
                                        writer_.write_soon();
                                      });
  if (begun) return;
  service_.admission().leave_place();
  replies_.refuse(id, wire::request_errc::overloaded, node::describe(wire::request_errc::overloaded));
}

void diagnostic_requests::take_profile(std::uint64_t id, const client::profile_request& p) {
  if (profiles_ == nullptr)
    return replies_.refuse(id, wire::request_errc::denied, "profiles are available only on the admin socket");
  if (!service_.rights().is_within_level(id, required_right(p))) return;
  if (!service_.admission().take_place(id)) return;
  const auto refused = profiles_->begin(this, p, service_.loop(), [this, id](const profiler::outcome& o) {
    service_.admission().leave_place();
    if (!writer_.can_write()) return;
    if (o.error.empty())
      replies_.send(id, client::profile_reply{.note = o.note, .bytes = o.bytes});
    else
      replies_.refuse(id, wire::request_errc::internal, o.error);
    writer_.write_soon();
  });
  if (!refused) return;
  service_.admission().leave_place();
  replies_.refuse(id, wire::request_errc::invalid, *refused);
}

void diagnostic_requests::cancel() {
  if (profiles_ != nullptr) profiles_->cancel(this);
}

} // namespace quorumd::api
