#pragma once

#include "daemon/client/client.hpp"
#include "tests/sim/cluster.hpp"

#include <list>

namespace quorumd::sim {

/// The machine of the clients that are coroutines. It owns their tasks and connections, and ends them in its
/// destructor.
class client_host {
 public:
  static constexpr host_id host = 20;

  /// Runs the simulation until the condition holds. False if the time is up, or after a complaint.
  using runner = std::function<bool(const std::function<bool()>&, coro::duration)>;

  client_host(scheduler& s, cluster& c, runner r);
  ~client_host();

  [[nodiscard]] coro::loop& loop() { return *loop_; }
  [[nodiscard]] coro::network& network() { return *network_; }
  [[nodiscard]] coro::task_group& tasks() { return *tasks_; }
  /// Runs the task that `make` returns.
  void spawn(std::function<coro::task<void>()> make);
  /// A client of the keyspace, which begins at that endpoint.
  [[nodiscard]] client::client& open(const std::string& keyspace, const coro::endpoint& at);
  [[nodiscard]] client::client& open(const client::client_options& o) {
    return clients_.emplace_back(*loop_, *network_, entropy_, o);
  }
  [[nodiscard]] coro::task<void> close(client::client* c);

  bool until(const std::function<bool()>& condition, coro::duration at_most) { return run_(condition, at_most); }
  void wait(coro::duration length) {
    until([] { return false; }, length);
  }
  /// Waits for all tasks. False after a complaint.
  bool finish(const std::string& what);

  [[nodiscard]] scheduler& clock() const { return clock_; }
  [[nodiscard]] cluster& nodes() const { return cluster_; }
  /// An empty text is no complaint.
  void complain(const std::string& who, const std::string& what);
  void note(const std::string& text);

 private:
  [[nodiscard]] coro::task<void> end();

  scheduler& clock_;
  cluster& cluster_;
  const runner run_;
  sim_entropy entropy_;
  std::unique_ptr<coro::loop> loop_;
  std::unique_ptr<coro::network> network_;
  std::list<client::client> clients_;
  std::unique_ptr<coro::task_group> tasks_;
};

} // namespace quorumd::sim
