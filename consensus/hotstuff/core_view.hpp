#pragma once

#include "consensus/hotstuff/batch_pool.hpp"
#include "consensus/hotstuff/outbox.hpp"
#include "consensus/hotstuff/pacemaker.hpp"

#include <vector>

namespace quorumd::hotstuff {

/// The core lends this to the parts that disseminate batches.
struct core_view {
  node_id self;
  millis timeout; ///< as configured
  const millis& now;
  const committee& members;
  const pacemaker& pace;
  batch_pool& pool;
  outbox& out;

  [[nodiscard]] node_id leader() const { return members.leader_of(pace.view()); }
  /// The members to which this one has a stream.
  [[nodiscard]] std::vector<node_id> others() const {
    std::vector<node_id> all;
    for (const seat& s : members.seats)
      if (s.id != self && pace.reaches(s.id)) all.push_back(s.id);
    return all;
  }
};

} // namespace quorumd::hotstuff
