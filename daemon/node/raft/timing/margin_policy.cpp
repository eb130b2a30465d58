#include "daemon/node/raft/timing/margin_policy.hpp"

#include "daemon/node/raft/timing/learned_margins.hpp"

namespace quorumd::node {

std::size_t margin_table::cell_of(const line_features& line) {
  using std::chrono::milliseconds;
  static constexpr std::array<micros, 3> levels{milliseconds(30), milliseconds(120), milliseconds(500)};
  constexpr std::uint32_t often = 3;
  const auto level = static_cast<std::size_t>(std::ranges::upper_bound(levels, line.basis()) - levels.begin());
  return level * 4 + (line.late_minutes >= often ? 2 : 0) + (line.yesterday > 2 * line.basis() ? 1 : 0);
}

margin_table::values margin_table::filled(std::uint8_t tenths) {
  values all{};
  all.fill(tenths);
  return all;
}

const margin_policy& constant_margin() {
  static const margin_table table(margin_table::filled(constant_margin_tenths));
  return table;
}

const margin_policy& learned_margin() {
  static const margin_table table(learned_margins);
  return table;
}

} // namespace quorumd::node
