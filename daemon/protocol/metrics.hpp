#pragma once

#include "consensus/types/ids.hpp"
#include "metrics/histogram.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::client {

enum class metric_unit : std::uint8_t { nanoseconds = 0, count = 1, bytes = 2 };

/// The values of one measurement since the node's start.
struct distribution {
  std::string name; ///< such as put.commit; docs/reference/metrics.md lists them
  std::string of;   ///< the member or loop that it belongs to, if there are several; otherwise empty
  metric_unit unit = metric_unit::nanoseconds;
  metrics::histogram values;
};

/// The present value of a number.
struct reading {
  std::string name;
  std::string of;
  std::uint64_t value = 0;
};

/// The name of a member that `of` refers to.
struct named_member {
  node_id id;
  std::string name;
};

/// The measurements of one node.
struct metrics_reply {
  std::string node; ///< the node's name
  std::chrono::milliseconds up{0};
  std::vector<distribution> distributions; ///< in the order for display
  std::vector<reading> readings;
  node_id id{};                        ///< 0: unknown, from an earlier version
  std::vector<named_member> members{}; ///< all members, including this node
};

// Limits of a reply. Anything beyond them is omitted.
inline constexpr std::size_t distributions_max = 192;
inline constexpr std::size_t readings_max = 512;
inline constexpr std::size_t named_members_max = 128;
inline constexpr std::size_t metric_name_max = 128;

} // namespace quorumd::client
