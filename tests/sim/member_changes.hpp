#pragma once

#include "tests/sim/cluster.hpp"
#include "tests/sim/fault_script.hpp"
#include "tests/sim/nemesis.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::sim {

/// The administrator of a run. Adds, removes, promotes, demotes and replaces members, hands over leadership, sometimes
/// loses a member's disk, and starts added nodes. It acts at random or as in an earlier run. It does nothing in runs
/// with fixed members.
class member_changes {
 public:
  member_changes(scheduler& s, cluster& c, nemesis& trouble, const plan& p, fault_script& f, counters& n);
  void start();
  /// Whether a lost member has not been replaced yet.
  [[nodiscard]] bool has_lost() const { return static_cast<bool>(lost_); }
  /// Only brings back missing members, and starts nothing new.
  void finish() { finishing_ = true; }
  void stop() { stopped_ = true; }
  /// Uses new random numbers from the clock.
  void draw_anew() { random_ = clock_.random().fork(7); }

 private:
  void next();
  void repeat();
  void turn(const fault& f);
  void act();
  void bring_back();
  void lose_a_disk(node::node& leading);
  bool lose_a_newcomer(node::node& leading);
  void find_lost_newcomer();
  void add(const node::roster& now);
  void ask(client::member_change c);
  [[nodiscard]] bool asked_and_waits();
  void look_at_voters(node_id leader, const std::vector<node_id>& before, const std::vector<node_id>& now);
  void transfer();
  void poll_joins();
  [[nodiscard]] std::vector<node_id> unused() const;
  [[nodiscard]] node_id any_of(const std::vector<node_id>& ids);

  /// A change that was requested from a node. A paused node may not have read it yet.
  struct question {
    node_id of;
    std::uint64_t start = 0;
    std::shared_ptr<bool> begun;
  };

  scheduler& clock_;
  cluster& cluster_;
  nemesis& nemesis_;
  const plan& plan_;
  fault_script& script_;
  counters& counters_;
  prng random_;
  coro::time_point asked_at_; ///< when the last change was requested
  std::vector<question> asked_;
  node_id lost_; ///< a member with a lost disk
  coro::time_point lost_at_;
  coro::duration imposes_{}; ///< how long it runs as if nothing had happened
  bool finishing_ = false;
  bool stopped_ = false;
};

} // namespace quorumd::sim
