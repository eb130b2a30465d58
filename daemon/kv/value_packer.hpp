#pragma once

#include "consensus/types/chunk.hpp"
#include "daemon/kv/accounts.hpp"
#include "daemon/kv/key_tree.hpp"
#include "daemon/kv/value_view.hpp"
#include "daemon/kv/version.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace quorumd::kv {

/// Decides whether a store keeps a new value whole, or packed against a similar one. It tries the base of the key's
/// newest version, and then those of the neighbouring keys, because keys with a common prefix tend to be alike.
///
/// No answer or hash depends on its choices. Yet they follow from the log and the last snapshot almost always. So a
/// replay takes the same memory again, and the snapshots of different members have the same blocks.
class value_packer {
 public:
  /// The key of a new version.
  struct place {
    const key_tree& tree;
    const record& of;
    std::optional<key_tree::iterator> at; ///< if known
    const accounts& rights;
  };

  explicit value_packer(page_heap& pages)
      : pages_(pages) {}

  /// The record's next version.
  [[nodiscard]] version::owner make(const version_parts& parts, std::uint64_t hash, const place& where) {
    return is_packable(parts.value.size()) ? try_packing(parts, hash, where) : version::make(pages_, parts, hash);
  }
  /// The store has got a packed version from elsewhere.
  void note_shared_base() { has_shared_bases_ = true; }
  /// False: no version of the store has a shared base.
  [[nodiscard]] bool has_shared_bases() const { return has_shared_bases_; }

  /// The version's value. Those that were packed since forget_fresh() need no decoding, up to 64 KiB.
  [[nodiscard]] value_view value_of(const version& v) const;
  void forget_fresh() {
    fresh_.clear();
    fresh_bytes_ = 0;
  }

 private:
  class search;
  struct fresh_value {
    revision mod;
    std::uint32_t sub;
    chunk_ref bytes;
  };

  [[nodiscard]] version::owner try_packing(const version_parts& parts, std::uint64_t hash, const place& where);
  [[nodiscard]] bool check(const search& found, const version_parts& parts);

  page_heap& pages_;
  std::uint32_t failures_ = 0; ///< searches among unshared values since one of them found a base
  bool has_shared_bases_ = false;
  std::vector<fresh_value> fresh_;
  std::size_t fresh_bytes_ = 0;
};

} // namespace quorumd::kv
