#pragma once

#include "tests/sim/cluster.hpp"
#include "tests/sim/fault_script.hpp"

#include <utility>
#include <vector>

namespace quorumd::sim {

/// Creates the faults of a run, from its seed or from an earlier run, until it is stopped.
class nemesis {
 public:
  nemesis(scheduler& s, cluster& c, const plan& p, fault_script& f, counters& n);
  void start();
  void stop() { stopped_ = true; }
  /// Uses new random numbers from the clock.
  void draw_anew() {
    random_ = sequence(5);
    lines_.random = sequence(11);
    bits_.random = sequence(12);
    holds_.random = sequence(14);
  }
  /// A node campaigns or has won, which is a critical moment for a crash.
  void role_changed(node_id id, raft::role now);
  /// A change of members was requested. At this moment a partition may separate the unchanged members, which must not
  /// act as a cluster of their own.
  void members_change(const std::vector<node_id>& staying);

 private:
  using link = std::pair<host_id, host_id>; ///< one direction: from, to
  /// Faults of one kind, with their own interval and random numbers, so that they do not affect others.
  struct series {
    fault_kind kind;
    coro::duration pause_most; ///< 0: no faults
    prng random;
  };
  [[nodiscard]] prng sequence(std::uint64_t label) const { return clock_.random().fork(label).fork(plan_.first_host); }
  void next();
  void next_of(series& s);
  [[nodiscard]] fault_kind draw_kind();
  [[nodiscard]] bool came_too_late(coro::time_point due);
  void happens(fault_kind k, coro::time_point due, node_id who = {}, std::uint64_t staying = 0);
  void perform(const fault& f);
  void repeat_candidates(node_id id);
  void strike(fault_kind k);
  void partition();
  void split(const std::vector<node_id>& here);
  void one_way();
  void break_line();
  void garble();
  void set_clock();
  void hold_up();
  void block_for_a_while(std::vector<link> cut);
  void block(std::vector<link> cut, coro::duration length);
  void tell_of(const std::vector<link>& cut);
  [[nodiscard]] node_id victim();
  [[nodiscard]] node_id other_than(node_id id);
  [[nodiscard]] coro::duration down_time();

  scheduler& clock_;
  cluster& cluster_;
  const plan& plan_;
  fault_script& script_;
  counters& counters_;
  prng random_;
  series lines_; ///< faults of clients' connections
  series bits_;  ///< that are flipped between nodes
  series clocks_;
  series holds_;                  ///< pauses of nodes' threads
  std::vector<fault> candidates_; ///< faults of an earlier run; each happens when its member campaigns again
  std::uint64_t partitions_ = 0;
  bool stopped_ = false;
};

} // namespace quorumd::sim
