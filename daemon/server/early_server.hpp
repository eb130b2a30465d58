#pragma once

#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "coro/task_group.hpp"

#include <functional>
#include <list>
#include <memory>
#include <vector>

namespace quorumd::daemon {

/// Gives short answers at some ports before the node runs. It holds the ports until it is destroyed, and has its own
/// loop.
class early_server {
 public:
  /// The stream is closed afterwards, or after a second.
  using handler = std::function<coro::task<void>(coro::stream*)>;

  early_server(const coro::clock& clock, handler answer);
  early_server(const early_server&) = delete;
  early_server& operator=(const early_server&) = delete;
  ~early_server();

  [[nodiscard]] coro::loop& loop() { return loop_; }
  /// The acceptors belong to loop(). Only one call may have any.
  void start(std::vector<std::unique_ptr<coro::acceptor>> all);

 private:
  struct connection {
    std::weak_ptr<coro::stream> stream;
    coro::time_point deadline;
  };

  void close_oldest();
  coro::task<void> run_closing();
  coro::task<void> run_accepting(coro::acceptor* a);
  coro::task<void> serve(std::unique_ptr<coro::stream> s);
  coro::task<void> stop();

  const handler answer_;
  coro::loop loop_;
  std::vector<std::unique_ptr<coro::acceptor>> acceptors_;

  // Only for the loop:
  std::list<connection> open_; ///< the oldest first
  coro::task_group tasks_{loop_};
};

} // namespace quorumd::daemon
