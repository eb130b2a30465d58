#include "tests/sim/lasting/probes.hpp"

#include "tests/sim/keyspaces/keyspace_user.hpp"

#include <algorithm>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;

probes::probes(client_host& h)
    : host_(h) {
  for (std::uint64_t n = 0; n <= std::min<std::uint64_t>(h.nodes().the_plan().load.keyspaces, 5); ++n)
    h.spawn([&] { return write(&all_.emplace_back(probe{keyspace_name(n), h.clock().now()})); });
}

coro::task<void> probes::write(probe* p) {
  const scheduler& clock = host_.clock();
  const coro::duration timeout = 3s + 4 * host_.nodes().the_plan().lasting_sync();
  const kv::command small = kv::put{.key = "probe", .value = "1"};
  lease_id lease;
  coro::time_point granted_at;
  for (std::size_t turn = 0;; ++turn) {
    client::client& c = host_.open(p->name, admin_endpoint_of(members_[turn % members_.size()]));
    // On a long link, a new connection takes a third of the timeout. So a retry connects first.
    if (turn != 0) (void)co_await c.call(client::status_request{.all = false}, clock.now() + timeout);
    for (;;) {
      requests_ += 2;
      if (!lease) {
        lease = last_lease_ = last_lease_.next();
        host_.nodes().changes().leases().asked(lease.value(), lease_ttl, clock.now());
        (void)co_await c.call(kv::command(kv::grant_lease{lease, lease_ttl.count()}), clock.now() + timeout);
        granted_at = clock.now();
      }
      co_await host_.loop().timers().sleep_for(500ms);
      const client::call_result written = co_await c.call(small, clock.now() + timeout);
      if (!written) break;
      p->written_at = clock.now();
      const kv::command question = kv::lease_question{.what = kv::lease_question::kind::time, .id = lease};
      const client::call_result asked = co_await c.call(question, clock.now() + timeout);
      if (!asked) continue;
      if (std::get<kv::lease_answer>(std::get<kv::reply>(asked->reply.body).body).ttl_s < 0) lease = {};
      p->lease_age = lease ? p->written_at - granted_at : 0s;
    }
    co_await host_.close(&c);
  }
}

void probes::put(node_id at, std::size_t bytes, coro::duration timeout) {
  probe& p = all_.emplace_back(probe{"a put of " + std::to_string(bytes) + " bytes", host_.clock().now()});
  host_.spawn([&] { return write_once(&p, at, bytes, timeout); });
}

coro::task<void> probes::write_once(probe* p, node_id at, std::size_t bytes, coro::duration timeout) {
  const std::string value(bytes, 'b');
  const kv::command large = kv::put{.key = "bulk", .value = value};
  for (std::size_t turn = 0;; at = members_[turn++ % members_.size()]) {
    bytes_ += bytes;
    client::client& c = host_.open("", admin_endpoint_of(at));
    // On a long link, a new connection takes a third of the timeout. So a retry connects first.
    client::call_result written = client::call_error();
    if (turn != 0) written = co_await c.call(client::status_request{.all = false}, host_.clock().now() + timeout);
    if (turn == 0 || written) written = co_await c.call(large, host_.clock().now() + timeout);
    co_await host_.close(&c);
    if (written) break;
    co_await host_.loop().timers().sleep_for(500ms);
  }
  p->written_at = coro::time_point::max();
}

probes::stall probes::longest_stall() const {
  const probe& p = *std::ranges::min_element(all_, {}, &probe::written_at);
  return {p.name, host_.clock().now() - p.written_at};
}

std::string probes::overdue_lease(coro::duration by) const {
  const probe& p = *std::ranges::max_element(all_, {}, &probe::lease_age);
  return p.lease_age > lease_ttl + by ? p.name : std::string();
}

} // namespace quorumd::sim
