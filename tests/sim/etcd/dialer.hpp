#pragma once

#include "tests/sim/cluster.hpp"
#include "tests/sim/etcd/line.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace quorumd::sim::etcd {

/// The hosts of some clients that use etcd's API, and their common loop.
class dialer {
 public:
  /// `owner` identifies the loop in the trace. `first` is the first client's host.
  dialer(scheduler& s, cluster& c, std::uint64_t owner, host_id first, std::uint64_t clients);
  dialer(const dialer&) = delete;
  dialer& operator=(const dialer&) = delete;
  ~dialer();
  /// Ends all connections. Their users must still exist.
  void close();

  /// Runs f later on the loop.
  void post(std::function<void()> f);
  void at(coro::time_point when, std::function<void()> f);
  /// Call it on the loop. Connects the client to the node's port, with a random choice of the two protocols.
  [[nodiscard]] std::shared_ptr<line> dial(std::uint64_t client, node_id to, line::user& u, prng& random);
  /// Call it on the loop. Connects a line that was made with loop() and host().
  void run(const std::shared_ptr<line>& l) { lines_->spawn(line::run(l, lines_.get())); }
  [[nodiscard]] coro::loop& loop() { return *loop_; }
  [[nodiscard]] coro::network& host(std::uint64_t client) { return *hosts_[client]; }

 private:
  static coro::task<void> end(dialer* d);

  scheduler& clock_;
  const std::string& token_;
  const std::uint64_t owner_;
  std::unique_ptr<coro::loop> loop_;
  std::vector<std::unique_ptr<coro::network>> hosts_;
  std::unique_ptr<coro::task_group> lines_;
  std::unique_ptr<coro::task_group> ending_;
};

} // namespace quorumd::sim::etcd
