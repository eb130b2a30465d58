#pragma once

#include "tests/bench/rpc/processes.hpp"
#include "tests/bench/rpc/table.hpp"

#include <cstddef>
#include <functional>
#include <vector>

namespace quorumd::bench {

struct append_load {
  std::size_t entries = 0;
  std::size_t entry_bytes = 0;
  std::size_t under_way = 1; ///< appends without an acknowledgement
  steady::duration length{};
};

/// The times are medians of one append.
struct append_result {
  double appends_per_second = 0;
  double encode_us = 0;
  double decode_us = 0;
  double round_trip_us = 0; ///< from the start of encoding to the acknowledgement
  double wire_bytes = 0;
};

/// A way for each codec. The client encodes appends and sends them. The server decodes them, and acknowledges each with
/// a digest of its content, which the client checks.
[[nodiscard]] std::vector<way> append_ways(append_load load,
                                           const std::function<figures(const append_result&)>& report);

} // namespace quorumd::bench
