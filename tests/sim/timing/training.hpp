#pragma once

#include "daemon/node/raft/timing/margin_policy.hpp"

#include <cstdint>
#include <string>

namespace quorumd::sim {

struct trained_margins {
  std::uint8_t constant = 0; ///< the best k for all cells, in tenths
  node::margin_table::values table{};
};

/// Replays the traces of the training families with each candidate for k. Each cell gets the k that cost least while
/// that cell decided. A cell with little experience keeps the constant k. The result is always the same.
[[nodiscard]] trained_margins train_margins();
/// The content of daemon/node/raft/timing/learned_margins.hpp.
[[nodiscard]] std::string header_of(const trained_margins& m);

/// Prints a table that compares fixed timeouts, the constant k and the shipped table, on traces that training has not
/// seen. Ends with the verdict on the table.
void compare_policies();

} // namespace quorumd::sim
