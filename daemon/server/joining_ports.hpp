#pragma once

#include "config/config.hpp"
#include "consensus/storage/file.hpp"
#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "coro/task.hpp"
#include "coro/task_group.hpp"
#include "daemon/server/security.hpp"

#include <list>
#include <memory>
#include <vector>

namespace quorumd::daemon {

/// Answers health probes at the ports for clients and metrics while a node waits to join. Otherwise a supervisor would
/// kill the node. It holds the ports until it is destroyed, and opens none for a node that is a member already. Belongs
/// to the main thread, and has its own loop.
class joining_ports {
 public:
  joining_ports(const config::settings& s, storage::file_system& files, const coro::clock& clock,
                coro::network& network, security& tls);
  joining_ports(const joining_ports&) = delete;
  joining_ports& operator=(const joining_ports&) = delete;
  ~joining_ports();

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

  coro::loop loop_;
  std::vector<std::unique_ptr<coro::acceptor>> acceptors_;

  // Only for the loop:
  std::list<connection> open_; ///< the oldest first
  coro::task_group tasks_{loop_};
};

} // namespace quorumd::daemon
