#pragma once

#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::kv {

/// Whole seconds since 1970; 0: unknown.
using unix_seconds = std::uint32_t;

/// The revisions from `first` up to the next span were made within these seconds.
struct time_span {
  revision first;
  unix_seconds from_s = 0;
  unix_seconds until_s = 0; ///< inclusive
  revision mass_deletion{}; ///< the revision with which one began; 0: none

  friend bool operator==(const time_span&, const time_span&) = default;
};

/// Tells when a store's revisions were made. Recent times are exact to the second, and older ones become coarser.
/// Earlier versions drop the table, so it decides no command and is in no hash.
class revision_times {
 public:
  static constexpr std::size_t size_max = 2048;

  revision_times() = default;
  /// The list is sound.
  explicit revision_times(std::vector<time_span> list)
      : list_(std::move(list)) {}
  [[nodiscard]] static bool is_sound(std::span<const time_span> list, revision current);

  /// The revisions after `current` are made in that second. Clocks may go back.
  void begin(unix_seconds now, revision current, revision compacted);
  /// The revision has deleted keys, so the size of all keys has fallen. A mass deletion removes at least 64 KiB within
  /// a minute, and a tenth of the keys' size or of the history's limit.
  void note_deletion(revision at, std::uint64_t from_bytes, std::uint64_t to_bytes, std::uint64_t history_bytes_max);
  /// Forgets later revisions.
  void cut_after(revision last);

  /// Oldest first. The last one may have no revision yet.
  [[nodiscard]] const std::vector<time_span>& all() const { return list_; }
  [[nodiscard]] unix_seconds now() const { return list_.empty() ? 0 : list_.back().until_s; }
  [[nodiscard]] time_span of(revision r) const;
  /// The revision that was current when that second began, or an earlier one if the second is inside a span. Nothing if
  /// it depends on an unknown time.
  [[nodiscard]] std::optional<revision> before(unix_seconds then, revision current) const;
  /// The oldest mass deletion within these seconds that can still be undone; null if there is none.
  [[nodiscard]] const time_span* mass_deletion(unix_seconds from, unix_seconds until, revision compacted) const;

 private:
  /// Deletions that may add up to a mass deletion.
  struct decline {
    revision first;
    unix_seconds at_s = 0;
    std::uint64_t from_bytes = 0;
  };

  void thin_out(std::size_t size, revision compacted);

  std::vector<time_span> list_;
  decline decline_;
};

} // namespace quorumd::kv
