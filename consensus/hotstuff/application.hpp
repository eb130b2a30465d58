#pragma once

#include "consensus/hotstuff/blocks.hpp"
#include "consensus/hotstuff/committee.hpp"

#include <optional>

namespace quorumd::hotstuff {

/// The replicated rules that the core needs to know at the commit. They depend on the committed blocks alone.
class application {
 public:
  virtual ~application() = default;

  /// Whether every member can execute the batch's body. The answer is the same at all members, and stays true.
  [[nodiscard]] virtual bool accepts(const batch& b) const = 0;
  /// Takes the next committed block. Returns the next epoch's committee if the block ends its epoch. Only a block with
  /// batches can do that.
  [[nodiscard]] virtual std::optional<committee> commit(const block& b) = 0;
  [[nodiscard]] virtual origin_head head_of(node_id origin) const = 0;
};

} // namespace quorumd::hotstuff
