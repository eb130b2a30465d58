#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/record.hpp"

#include <cstddef>
#include <cstdint>

namespace quorumd::kv {

class store;

/// Frees the changes and versions that compact commands have made unreachable, oldest first. Each member does so at its
/// own pace. The changes of the oldest revision stay, with their tombstones, because history begins with them.
class compactor {
 public:
  explicit compactor(store& s)
      : store_(s) {}

  /// See store::compact_step().
  bool step(std::size_t changes_max);
  /// Frees the oldest change, and what it superseded. Nobody may need them.
  void free_oldest();

  /// The memory of the keys that the oldest revision deleted. No figure of the store counts it.
  [[nodiscard]] std::uint64_t deleted_bytes() const { return deleted_bytes_; }
  /// Lets step() free those keys too. A watch from that revision then fails on this node.
  void forget_oldest_revision();

 private:
  void free_superseded();

  store& store_;
  std::size_t freed_ = 0;           ///< the first changes whose superseded versions are freed
  std::uint64_t deleted_bytes_ = 0; ///< the keys that those changes deleted
};

} // namespace quorumd::kv
