#pragma once

#include "coro/task_group.hpp"
#include "tests/sim/sim_network.hpp"

#include <chrono>
#include <memory>

namespace quorumd::sim {

/// Two hosts with a loop each.
struct two_hosts {
  explicit two_hosts(std::uint64_t seed, network_options o = {})
      : clock(seed, false, std::chrono::microseconds(1))
      , net(clock, o) {}
  ~two_hosts() {
    left_tasks.reset();
    right_tasks.reset();
    clock.release(*left);
    clock.release(*right);
  }

  void run(coro::duration d) {
    const coro::time_point limit = clock.now() + d;
    while (clock.step(limit)) {
    }
  }
  void spawn_left(coro::task<void> t) { spawn(*left, *left_tasks, std::move(t)); }
  void spawn_right(coro::task<void> t) { spawn(*right, *right_tasks, std::move(t)); }
  void cancel() {
    left->post([this] { left_tasks->cancel(); });
    right->post([this] { right_tasks->cancel(); });
    run(std::chrono::milliseconds(1));
  }

  scheduler clock;
  fabric net;
  std::unique_ptr<coro::loop> left = clock.make_loop("left", 1);
  std::unique_ptr<coro::loop> right = clock.make_loop("right", 2);
  std::unique_ptr<coro::network> left_net = net.attach(1);
  std::unique_ptr<coro::network> right_net = net.attach(2);
  std::unique_ptr<coro::task_group> left_tasks = std::make_unique<coro::task_group>(*left);
  std::unique_ptr<coro::task_group> right_tasks = std::make_unique<coro::task_group>(*right);

 private:
  void spawn(coro::loop& l, coro::task_group& g, coro::task<void> t) {
    auto shared = std::make_shared<coro::task<void>>(std::move(t));
    l.post([&g, shared] { g.spawn(std::move(*shared)); });
  }
};

} // namespace quorumd::sim
