#pragma once

#include "consensus/hotstuff/batch_pool.hpp"

#include <memory>
#include <vector>

/// On the wire, a block may have only the names of batches that its receiver holds. Its id stays the same.
namespace quorumd::hotstuff {

[[nodiscard]] batch_ref name_of(const batch& b);

/// The block with a name in place of each batch that `is_held` accepts.
template <class IsHeld>
[[nodiscard]] block_ref outline_of(const block& b, const IsHeld& is_held) {
  auto outline = std::make_shared<block>(b);
  for (batch_ref& each : outline->batches)
    if (is_held(*each)) each = name_of(*each);
  return outline;
}

/// Replaces the names of the pool's batches, and that of `also`, by these batches.
[[nodiscard]] block_ref filled_in(const block_ref& outline, const batch_pool& pool, const batch_ref& also = nullptr);
/// The ids of the batches that the block only names.
[[nodiscard]] std::vector<digest> missing_in(const block& b);

} // namespace quorumd::hotstuff
