#include "consensus/hotstuff/block_outline.hpp"

#include <cstddef>
#include <utility>

namespace quorumd::hotstuff {

batch_ref name_of(const batch& b) {
  batch name;
  name.origin = b.origin;
  name.sequence = b.sequence;
  name.signed_by = b.signed_by;
  name.id = b.id;
  name.is_name = true;
  return std::make_shared<const batch>(std::move(name));
}

block_ref filled_in(const block_ref& outline, const batch_pool& pool, const batch_ref& also) {
  if (outline->is_whole()) return outline;
  auto filled = std::make_shared<block>(*outline);
  std::size_t sum = 0;
  for (batch_ref& each : filled->batches) {
    batch_ref found = !each->is_name ? each : also && also->id == each->id ? also : pool.find(*each);
    sum += found ? found->size() : 0;
    if (!found || sum > block_bytes_max) continue;
    // A faulty origin can sign one batch in several ways, and the block's id covers the signature.
    if (found->signed_by != each->signed_by) {
      auto copy = std::make_shared<batch>(*found);
      copy->signed_by = each->signed_by;
      found = std::move(copy);
    }
    each = std::move(found);
  }
  return filled;
}

std::vector<digest> missing_in(const block& b) {
  std::vector<digest> ids;
  for (const batch_ref& each : b.batches)
    if (each->is_name) ids.push_back(each->id);
  return ids;
}

} // namespace quorumd::hotstuff
