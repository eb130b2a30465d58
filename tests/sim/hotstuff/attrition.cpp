#include "tests/sim/hotstuff/attrition.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

void attrition::run() {
  for (std::size_t left = alive_.size(); left > 1; --left) std::swap(alive_[left - 1], alive_[random_.below(left)]);
  std::optional<hotstuff::committee> now;
  const auto is_quiet = [&] { return (now = quiet_committee()).has_value(); };
  if (!host_.until(is_quiet, 30s)) return; // a short period may leave no such moment
  ledger::charter next = *driver_of(cluster_.machine_of(alive_.front()))->book().in_force();
  next.first = driver_of(cluster_.machine_of(alive_.front()))->book().chain();
  ++next.serial;
  draw_timetable(next, random_);
  const bool changes = random_.coin();
  const std::size_t early = changes ? random_.below(alive_.size()) : 0;
  for (std::size_t n = 0; n != early; ++n) approve(alive_[n], next);
  host_.wait(random_.between(coro::duration(), coro::duration(3s)));
  if (!host_.until(is_quiet, 30s)) return;
  lose_members(*now);
  written_at_ = host_.clock().now();
  host_.spawn([this] { return write(alive_.back()); });
  const coro::duration stall_most = 20s + cluster_.the_plan().view_changes_most() / 3;
  for (const auto end = written_at_ + 2 * stall_most; host_.clock().now() < end && cluster_.wrong().empty();) {
    if (changes) approve(random_.pick(alive_), next);
    if (host_.clock().now() - written_at_ > stall_most)
      host_.complain(lost_, "no write has committed for " + std::to_string(stall_most / 1s) + " s");
    host_.wait(1s);
  }
}

void attrition::approve(node_id member, const ledger::charter& next) {
  const hotstuff::bytes encoded = ledger::encode(next);
  const client::charter_request r{{reinterpret_cast<const char*>(encoded.data()), encoded.size()}};
  cluster_.the_node(member).call([r](node::keyspace& k) {
    k.cluster().administration().charter->ask_charter(r, {}, k.now() + 1s, [](const node::charter_answer&) {});
  });
  host_.wait(random_.between(coro::duration(), coro::duration(300ms)));
}

std::optional<hotstuff::committee> attrition::quiet_committee() const {
  const hotstuff::committee* last = nullptr;
  for (const node_id id : alive_) {
    const node::core_driver* const driver = driver_of(cluster_.machine_of(id));
    if (driver == nullptr || driver->book().delayed()) return std::nullopt;
    const hotstuff::committee& own = driver->core()->members();
    if (last != nullptr && last->epoch != own.epoch) return std::nullopt;
    last = &own;
  }
  return *last;
}

void attrition::lose_members(const hotstuff::committee& c) {
  std::uint64_t weight = 0;
  for (const node_id id : std::vector(alive_)) {
    const std::uint32_t own = c.seats[c.seat_of(cluster_.the_plan().charter->on(id).id()).value()].weight;
    if (weight + own > c.tolerated()) continue; // beyond that, no protocol promises progress
    weight += own;
    std::erase(alive_, id);
    const bool hangs = random_.coin();
    hangs ? cluster_.slow_disk_for_good(id, 24h) : cluster_.crash(id, random_.coin(), 24h, "it is lost");
    lost_ += (lost_.empty() ? "" : ", ") + name_of(id) + (hangs ? " with a hanging disk" : " lost");
    ++cluster_.counts()[counter::lost_members];
  }
  host_.note("from now on: " + lost_);
}

coro::task<void> attrition::write(node_id at) {
  client::client& c = host_.open("", admin_endpoint_of(at));
  for (const kv::command put = kv::put{.key = "probe", .value = "1"};;) {
    const client::call_result written = co_await c.call(put, host_.clock().now() + 10s);
    if (written) written_at_ = host_.clock().now();
    // Virtual time. The pause varies, so that changes of weights meet both busy and idle members.
    co_await host_.loop().timers().sleep_for(random_.between(coro::duration(100ms), coro::duration(3s)));
  }
}

} // namespace quorumd::sim
