#pragma once

#include "daemon/kv/version.hpp"

#include <absl/container/flat_hash_map.h>
#include <boost/dynamic_bitset.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::kv {

/// A base outlives its own value while others are packed against it. It may hold a secret that was deleted and
/// compacted. So a snapshot gets only those bytes of a base that its own values use, and zeros for the others.
///
/// All users of a base must get the same bytes, or they would not share it again after a load. So a snapshot announces
/// all its versions first. It takes a bit for each byte of a base that has several users and is not used whole.
class base_filter {
 public:
  /// The snapshot has this version, which has a shared base.
  void expect(const version& v);
  /// The base that the snapshot holds for the version. The view ends with the version, or with end_slice().
  [[nodiscard]] std::string_view base_of(const version& v);
  /// Call it before the store changes.
  void end_slice();

 private:
  /// A set bit stands for a byte that no value uses. It is empty if there is no such byte.
  using unused_bytes = boost::dynamic_bitset<std::uint64_t>;
  /// The hash and size of a base. Its address changes when it is spared or moved.
  using content = std::pair<std::uint64_t, std::size_t>;

  [[nodiscard]] static content content_of(const version& v);
  /// Clears the bits of the bytes that the version uses. Returns whether any of them was set.
  static bool use(unused_bytes& unused, const version& v);
  [[nodiscard]] std::string_view without(const unused_bytes& unused, const version& base);

  absl::flat_hash_map<content, unused_bytes> shared_;
  absl::flat_hash_map<const version*, std::string_view> shown_; ///< by the base, in this slice
  std::deque<std::string> copies_;                              ///< likewise
};

} // namespace quorumd::kv
