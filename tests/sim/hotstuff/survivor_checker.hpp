#pragma once

#include "tests/sim/cluster.hpp"
#include "tests/sim/hotstuff/hotstuff_plan.hpp"

#include <cstdint>

namespace quorumd::sim {

/// Cuts the power of copies of all disks when a write can first be acknowledged. Among any correct members with more
/// than a third of the weight, the export with the highest rank must have that write and all earlier ones.
class survivor_checker {
 public:
  survivor_checker(const hotstuff_plan& p, cluster& c)
      : plan_(p)
      , cluster_(c) {}

  /// Call it after every step of a correct member that has a core.
  void look_at(node_id ran);

 private:
  void check(const kv::store& acknowledged, const hotstuff::committee& voters);

  const hotstuff_plan& plan_;
  cluster& cluster_;
  prng random_ = cluster_.clock().random().fork(1570);
  revision newest_;
  hotstuff::committee voters_; ///< at the last look, when the newest epoch had not ended yet
  std::uint64_t skips_ = random_.below(30);
  std::uint64_t checks_ = 0;
};

} // namespace quorumd::sim
