#pragma once

#include "daemon/replication/mirror/key_span.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::mirror {

/// A key that has a lease in the source.
struct leased_key {
  std::string name;
  std::string value;
  std::int64_t lease = 0;
  std::int64_t created = 0; ///< a revision of the source
  std::int64_t lease_there = 0;
  std::int64_t created_there = 0; ///< a revision of the target
};

/// The result of a comparison of all keys.
struct survey {
  /// The first name that one side lacks, that has another value, or that has a lease only in the copy. The comparison
  /// ends there.
  std::optional<std::string> different;
  std::int64_t keys = 0;
  /// In the order of their creation in the source. That order decides who holds a lock and who leads an election.
  std::vector<leased_key> leased;

  /// Calls `pulse` for each key.
  [[nodiscard]] static survey of(pair_walk pairs, const std::function<void()>& pulse = [] {});

  /// How many of the first leased keys can stay, if the target creates the others again in their order.
  [[nodiscard]] std::size_t well_ordered() const;
  /// Whether the copy has the same keys and values, and the same order of leased keys.
  [[nodiscard]] bool has_same_keys() const;
  /// Likewise, and each key has the same lease.
  [[nodiscard]] bool is_equal() const;
};

/// For a key of the copy that is not as its mark says.
[[nodiscard]] objection differs_at(const std::string& key);

} // namespace quorumd::mirror
