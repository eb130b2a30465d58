#pragma once

#include <algorithm>
#include <cstddef>

namespace quorumd::api {

/// The current limit of one keyspace's part of a resource. An eighth of the whole stays for `default`. Each part may
/// use a third of what the other parts leave of the rest, so a further keyspace finds capacity too. A part that is
/// alone may always use its `own_max`. `all_parts` includes `own`.
[[nodiscard]] constexpr std::size_t part_limit(std::size_t own, std::size_t own_max, std::size_t all_parts,
                                               std::size_t whole_max) {
  const std::size_t for_parts = std::max(whole_max - whole_max / 8, 3 * own_max);
  const std::size_t others = all_parts - std::min(own, all_parts);
  return std::min(own_max, (for_parts - std::min(others, for_parts) + 2) / 3);
}

} // namespace quorumd::api
