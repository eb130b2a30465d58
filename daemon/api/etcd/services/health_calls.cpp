#include "daemon/api/etcd/calls/multi_step_call.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "health.pb.h"

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

namespace quorumd::api::etcd {
namespace {

namespace health = grpc::health::v1;

constexpr auto look_at_health_every = std::chrono::seconds(1);

/// Sends the current health, and then each change.
class health_watch_call final : public multi_step_call {
 public:
  explicit health_watch_call(const call_request& r)
      : multi_step_call(r) {}

 private:
  using response = health::HealthCheckResponse;

  coro::task<void> serve(std::string message) override {
    health::HealthCheckRequest r;
    if (!parse(message, r)) co_return;
    response last;
    while (!steps().over()) {
      response::ServingStatus now = r.service().empty() ? response::NOT_SERVING : response::SERVICE_UNKNOWN;
      if (r.service().empty() && steps().the_service().node().leader().known()) {
        steps().check_health(look_at_health_every);
        const bool checked = co_await steps().answered();
        if (!checked) co_return;
        if (!steps().answer().empty()) now = response::SERVING;
      }
      if (now != last.status()) {
        last.set_status(now);
        steps().send(last);
      }
      co_await steps().pause(look_at_health_every);
    }
  }
  /// A refused check counts as an empty answer, and the call continues.
  void refused(const grpc_status&) override { steps().take_answer({}); }
};

/// Answers at once, without the group.
void say_not_serving(const call_request& r) {
  wire::byte_buffer message;
  message.append(std::array<std::byte, prefix_bytes>{});
  const std::size_t bytes = write_serving(message, false);
  write_prefix(message.at(0), bytes);
  r.context().output.send(r.id(), message.bytes());
  r.context().output.end(r.id(), {});
}

} // namespace

void serve_health(const call_request& r) {
  if (r.head().what == method::health_watch) return multi_step_call::start(r, std::make_shared<health_watch_call>(r));
  r.parse<health::HealthCheckRequest>([&](const health::HealthCheckRequest& m) {
    service& s = r.the_service();
    if (!m.service().empty()) return r.finish({grpc_code::not_found, "unknown service"});
    if (!s.node().leader().known()) return say_not_serving(r);
    const auto patience = r.head().timeout.count() > 0 ? r.head().timeout : health_patience;
    s.check_health(r.number(), r.slot(), s.limits(patience), r.head().by);
  });
}

} // namespace quorumd::api::etcd
