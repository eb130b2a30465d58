#pragma once

#include "daemon/kv/change_log.hpp"
#include "daemon/kv/key_index.hpp"
#include "daemon/kv/record.hpp"

#include <cstddef>
#include <span>
#include <string_view>

/// The store's memory is mostly cold, and each access follows several pointers. These functions load the memory of the
/// next operations into the cache together, one level of pointers at a time.
namespace quorumd::kv {

/// One by one, each put would wait for five cache misses in a row.
inline void prefetch_for_writing(const key_index& index, std::span<const std::string_view> keys) {
  const auto records = index.find_all(keys);
  for (const record* r : records)
    if (r != nullptr) r->prefetch_versions();
  for (const record* r : records)
    if (r != nullptr) r->newest().prefetch();
}

/// Call it before each change is freed.
inline void prefetch_for_freeing(const change_log& changes, std::size_t next) {
  constexpr std::size_t step = 4;
  if (next + 3 * step >= changes.size()) return;
  __builtin_prefetch(&changes.of(next + 3 * step));
  changes.of(next + 2 * step).prefetch_versions();
  changes.of(next + step).prefetch_oldest(2);
}

} // namespace quorumd::kv
