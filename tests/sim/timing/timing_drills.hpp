#pragma once

#include "daemon/protocol/timing_report.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/timing/steady_writer.hpp"

#include <functional>
#include <string>
#include <vector>

namespace quorumd::sim {

/// Situations in which measured timeouts have one right behaviour. The seed chooses the order, the nodes and the
/// lengths. Needs three members on calm lines, and no other clients. Must live until the cluster is shut down.
///
/// A leader falls idle, silent or late, a follower pauses, a sound leader is replaced, a member with a long timeout is
/// removed, or a cluster with a witness loses its second copy.
class timing_drills {
 public:
  /// Lets the cluster run until the condition holds or the time is up. Returns whether it holds.
  using waiter = std::function<bool(const std::function<bool()>&, coro::duration)>;

  timing_drills(scheduler& s, cluster& c, const plan& p, waiter until);

  void run();

 private:
  void fall_idle();
  void pause_follower();
  void lose_leader();
  void hear_leader_late();
  void replace_sound_leader();
  void remove_patient_member();
  void lose_second_copy();

  /// Waits until all followers have the least patience.
  void settle();
  /// Holds up the leader's messages to these members again and again, each time a little shorter than their patience,
  /// until that exceeds a second.
  void teach_patience(const std::vector<node_id>& pupils);
  void rest(coro::duration length);
  void expect(bool holds, const std::string& otherwise);
  [[nodiscard]] bool good() const { return cluster_.wrong().empty(); }
  [[nodiscard]] std::vector<node_id> followers() const;
  [[nodiscard]] client::timing_report timing(node_id id) const;
  [[nodiscard]] raft::soft_state soft(node_id id) const;

  cluster& cluster_;
  const node::timing_options& options_;
  const coro::duration configured_;
  const bool has_witness_;
  const waiter until_;
  prng random_;
  steady_writer writer_;
};

} // namespace quorumd::sim
