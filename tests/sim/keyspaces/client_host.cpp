#include "tests/sim/keyspaces/client_host.hpp"

namespace quorumd::sim {

client_host::client_host(keyspaces_world& w, prng p)
    : world_(w)
    , entropy_(p)
    , loop_(w.clock().make_loop("clients", host))
    , network_(w.network().attach(host))
    , tasks_(std::make_unique<coro::task_group>(*loop_)) {}

client_host::~client_host() {
  coro::task_group ending(*loop_);
  loop_->post([&] { ending.spawn(end()); });
  world_.clock().drain(host, 1'000'000);
  clients_.clear();
  tasks_.reset();
  world_.clock().release(*loop_);
}

coro::task<void> client_host::end() {
  tasks_->cancel();
  co_await tasks_->join();
  for (client::client& c : clients_) co_await c.stop();
}

void client_host::spawn(std::function<coro::task<void>()> make) {
  loop_->post([this, make = std::move(make)] { tasks_->spawn(make()); });
  world_.clock().drain(host, 1'000'000);
}

client::client& client_host::open(const std::string& keyspace, const coro::endpoint& at) {
  return clients_.emplace_back(*loop_, *network_, entropy_,
                               client::client_options{.endpoints = {{at, {}}}, .keyspace = keyspace});
}

coro::task<void> client_host::close(client::client* c) {
  co_await c->stop();
  clients_.remove_if([c](const client::client& one) { return &one == c; });
}

} // namespace quorumd::sim
