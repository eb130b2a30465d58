#pragma once

#include "daemon/kv/version.hpp"

#include <absl/container/btree_set.h>
#include <cstdint>
#include <string_view>

namespace quorumd::kv {

/// Copies packed versions from elsewhere, so that those with equal bases share one again. It owns no base. It compares
/// contents, because a client could choose values with equal hashes.
class base_table {
 public:
  explicit base_table(page_heap& pages)
      : pages_(pages) {}

  /// `parts.value` is a well-formed delta against `base`.
  [[nodiscard]] version::owner make(const version_parts& parts, std::uint64_t hash, std::string_view base);
  /// A copy of the key's version, which shares nothing with it.
  [[nodiscard]] version::owner copy(std::string_view key, const version& v);
  /// Call it before a version of this table is destroyed, unless the table makes no further one.
  void forget(const version& v);

 private:
  struct by_value {
    using is_transparent = void;
    bool operator()(const version* a, const version* b) const { return a->stored() < b->stored(); }
    bool operator()(const version* a, std::string_view b) const { return a->stored() < b; }
    bool operator()(std::string_view a, const version* b) const { return a < b->stored(); }
  };

  page_heap& pages_;
  absl::btree_set<const version*, by_value> bases_; ///< only pointers, because a load may have millions
  const version* last_ = nullptr;                   ///< consecutive versions mostly have the same base
};

} // namespace quorumd::kv
