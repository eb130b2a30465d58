#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"

#include <cstddef>
#include <optional>
#include <vector>

namespace quorumd::node {

/// Remembers which revision was current at which time, as far back as history is kept. This node may have lagged, so
/// at() never returns a later revision than the cluster's at that time, and older history is at least that old. A node
/// that has just started knows nothing yet.
///
/// Belongs to the group's loop.
class revision_ages {
 public:
  /// The revision is current now. Samples are a 64th of `keep` apart. If `keep` is zero, everything is forgotten.
  void note(coro::time_point now, revision current, coro::duration keep);
  /// The latest revision that is known to have been current then or before; nothing if none is known.
  [[nodiscard]] std::optional<revision> at(coro::time_point then) const;
  [[nodiscard]] std::size_t size() const { return samples_.size(); }

 private:
  struct sample {
    coro::time_point when;
    revision current;
  };
  std::vector<sample> samples_; ///< in order of time
};

} // namespace quorumd::node
