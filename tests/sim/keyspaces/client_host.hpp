#pragma once

#include "daemon/client/client.hpp"
#include "tests/sim/keyspaces/world.hpp"

#include <list>

namespace quorumd::sim {

/// The machine of all clients. It owns their tasks and connections, and ends them in its destructor.
class client_host {
 public:
  static constexpr host_id host = 20;

  client_host(keyspaces_world& w, prng p);
  ~client_host();

  [[nodiscard]] coro::loop& loop() { return *loop_; }
  [[nodiscard]] coro::network& network() { return *network_; }
  [[nodiscard]] coro::task_group& tasks() { return *tasks_; }
  /// Runs the task that `make` returns.
  void spawn(std::function<coro::task<void>()> make);
  [[nodiscard]] bool is_idle() const { return tasks_->alive() == 0; }
  /// A client of the keyspace, which begins at that endpoint.
  [[nodiscard]] client::client& open(const std::string& keyspace, const coro::endpoint& at);
  [[nodiscard]] coro::task<void> close(client::client* c);

 private:
  [[nodiscard]] coro::task<void> end();

  keyspaces_world& world_;
  sim_entropy entropy_;
  std::unique_ptr<coro::loop> loop_;
  std::unique_ptr<coro::network> network_;
  std::list<client::client> clients_;
  std::unique_ptr<coro::task_group> tasks_;
};

} // namespace quorumd::sim
