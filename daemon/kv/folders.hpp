#pragma once

#include "daemon/kv/store.hpp"

#include <string_view>

namespace quorumd::kv {

/// The key up to its slash with that number, or else up to its last one. A leading slash has the number 0.
[[nodiscard]] std::string_view folder_of(std::string_view key, std::size_t depth = SIZE_MAX);

/// Sums up a store's keys by folder.
class folders {
 public:
  static constexpr std::size_t page_rows_max = 2048;

  /// Answers a read of range_kind::usage, in slices. Each key counts as it is at its visit. Returns true.
  [[nodiscard]] static sliced<bool> measure(const store& s, const range_request& r, range_reply& done, work& w);
};

} // namespace quorumd::kv
