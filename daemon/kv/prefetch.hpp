#pragma once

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

/// Call it before each change is freed. A change names its record as `of`.
template <class Changes>
void prefetch_for_freeing(const Changes& changes, std::size_t next) {
  constexpr std::size_t step = 4;
  if (next + 3 * step >= changes.size()) return;
  const auto from = changes.begin() + static_cast<std::ptrdiff_t>(next);
  __builtin_prefetch(from[3 * step].of);
  from[2 * step].of->prefetch_versions();
  from[step].of->prefetch_oldest(2);
}

} // namespace quorumd::kv
