#pragma once

#include "tests/sim/nemesis.hpp"

namespace quorumd::sim {

/// A Raft cluster beside the run's own, on the same network. It suffers the usual faults and checks.
class added_cluster {
 public:
  struct shape {
    host_id first_host = 0;
    std::uint64_t nodes = 0;
    coro::duration fault_pause_most{};
  };
  added_cluster(cluster& beside, const shape& s, fault_script& script);

  [[nodiscard]] cluster& nodes() { return nodes_; }
  void start();
  /// Call it after every step of the scheduler. Its complaint becomes the run's.
  void after_step();
  void heal();
  /// Call it before shut_down() of any cluster that was added.
  void stop_faults() { faults_.stop(); }

 private:
  cluster& beside_;
  const plan plan_;
  cluster nodes_;
  nemesis faults_;
};

} // namespace quorumd::sim
