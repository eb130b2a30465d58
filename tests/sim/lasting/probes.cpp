#include "tests/sim/lasting/probes.hpp"

#include "tests/sim/keyspaces/keyspace_user.hpp"

#include <algorithm>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
constexpr lease_id probe_lease{0x7e57'0000'0000};
} // namespace

probes::probes(client_host& h)
    : host_(h) {
  h.nodes().changes().leases().asked(probe_lease.value(), lease_ttl, h.clock().now());
  for (std::uint64_t n = 0; n <= std::min<std::uint64_t>(h.nodes().the_plan().load.keyspaces, 5); ++n)
    h.spawn([&] { return write(&all_.emplace_back(probe{keyspace_name(n), h.clock().now()})); });
}

coro::task<void> probes::write(probe* p) {
  const scheduler& clock = host_.clock();
  const std::vector<node_id> members = host_.nodes().with_data();
  const coro::duration timeout = 3s + 4 * host_.nodes().the_plan().lasting_sync();
  const kv::command grant = kv::grant_lease{probe_lease, lease_ttl.count()};
  const kv::command put = kv::put{.key = "probe", .value = "1"};
  const kv::command question = kv::lease_question{.what = kv::lease_question::kind::time, .id = probe_lease};
  coro::time_point granted_at;
  for (std::size_t turn = 0;; ++turn) {
    client::client& c = host_.open(p->keyspace, admin_endpoint_of(members[turn % members.size()]));
    if (turn == 0) {
      (void)co_await c.call(grant, clock.now() + timeout);
      granted_at = clock.now();
    }
    for (;;) {
      co_await host_.loop().timers().sleep_for(500ms);
      const client::call_result written = co_await c.call(put, clock.now() + timeout);
      if (!written) break;
      p->written_at = clock.now();
      const client::call_result asked = co_await c.call(question, clock.now() + timeout);
      if (asked && std::get<kv::lease_answer>(std::get<kv::reply>(asked->reply.body).body).ttl_s >= 0)
        p->lease_age = p->written_at - granted_at;
    }
    co_await host_.close(&c);
  }
}

probes::stall probes::longest_stall() const {
  const probe& p = *std::ranges::min_element(all_, {}, &probe::written_at);
  return {p.keyspace, host_.clock().now() - p.written_at};
}

std::string probes::overdue_lease(coro::duration by) const {
  const probe& p = *std::ranges::max_element(all_, {}, &probe::lease_age);
  return p.lease_age > lease_ttl + by ? p.keyspace : std::string();
}

} // namespace quorumd::sim
