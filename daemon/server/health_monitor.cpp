#include "daemon/server/health_monitor.hpp"

#include "daemon/health/assessment.hpp"
#include "daemon/marks/link_conditions.hpp"
#include "daemon/telemetry/logging.hpp"

#include <chrono>
#include <utility>

namespace quorumd::daemon {
namespace {

constexpr auto monitor_step = std::chrono::seconds(2);
/// An assessment asks every member, so it is rarer than a look at the links.
constexpr unsigned steps_between_assessments = 3;

void log_condition(telemetry::severity level, telemetry::log_event e, const health::condition& c) {
  telemetry::log(level, e.with("subject", c.about()).with("severity", client::name_of(c.how)));
}

} // namespace

/// It runs on a timer, because silence and old evidence raise conditions without any event.
coro::task<void> health_monitor::run() {
  for (unsigned step = 0;; ++step) {
    co_await node_.group_loop().timers().sleep_for(monitor_step);
    if (is_stopped_) co_return;
    node::cluster_view& cluster = node_.the_keyspace().cluster();
    board_.post("links", link::conditions_of(cluster.links()));
    if (step % steps_between_assessments == 0 && !std::exchange(is_asking_, true))
      cluster.collect_status([this](const std::vector<client::status_row>& rows) { assess(rows); });
  }
}

void health_monitor::assess(const std::vector<client::status_row>& rows) {
  is_asking_ = false;
  if (is_stopped_) return;
  const std::uint64_t now_ms = node_.group_loop().timers().the_clock().calendar_ms();
  const health::board::changes changed = board_.observe(health::assess(rows, node_.self().name), now_ms);
  for (const health::condition& c : changed.cleared)
    log_condition(telemetry::severity::info, {"condition_cleared", "condition {code} has ended: {}", c.code, c.title},
                  c);
  for (const health::condition& c : changed.raised)
    log_condition(c.how == health::severity::note ? telemetry::severity::info : telemetry::severity::warn,
                  {"condition_raised", "condition {code}: {}", c.code, health::line_of(c)}, c);
}

} // namespace quorumd::daemon
