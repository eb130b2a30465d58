#pragma once

#include "tests/sim/client_host.hpp"

#include <optional>
#include <vector>

namespace quorumd::sim {

/// The last phase of a run with HotStuff: members fail for good, while the rows turn and the operators may approve
/// other weights. They hold less than a third of the weights in force, so the others must keep committing, whichever
/// weights come next. It must outlive the host.
class attrition {
 public:
  explicit attrition(client_host& h)
      : host_(h) {}

  void run();

 private:
  void approve(node_id member, const ledger::charter& next);
  /// The committee in force, if all members are in its epoch, and none can have pledged to vote in the next. A member
  /// that fails right after its pledge can stop the cluster, as it could right after the change.
  [[nodiscard]] std::optional<hotstuff::committee> quiet_committee() const;
  void lose_members(const hotstuff::committee& c);
  [[nodiscard]] coro::task<void> write(node_id at);

  client_host& host_;
  cluster& cluster_ = host_.nodes();
  prng random_ = host_.clock().random().fork(3004);
  std::vector<node_id> alive_ = cluster_.members();
  std::string lost_; ///< in words
  coro::time_point written_at_;
};

} // namespace quorumd::sim
