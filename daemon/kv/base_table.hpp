#pragma once

#include "daemon/kv/version.hpp"

#include <absl/container/btree_map.h>
#include <cstdint>
#include <string_view>

namespace quorumd::kv {

/// Copies packed versions from elsewhere, so that those with equal bases share one again. It owns no base. It compares
/// contents, because a client could choose values with equal hashes.
class base_table {
 public:
  /// `parts.value` is a well-formed delta against `base`.
  [[nodiscard]] version::owner make(const version_parts& parts, std::uint64_t hash, std::string_view base);
  /// Call it before a version of this table is destroyed, unless the table makes no further one.
  void forget(const version& v);

 private:
  absl::btree_map<std::string_view, const version*> bases_;
  const version* last_ = nullptr; ///< consecutive versions mostly have the same base
};

} // namespace quorumd::kv
