#pragma once

#include "daemon/kv/key_event.hpp"
#include "daemon/kv/store.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace quorumd::kv {

/// Bytes that the event takes in a delivery.
[[nodiscard]] inline std::size_t event_bytes(const event& e, bool with_prev) {
  return item_bytes(e.kv) + (with_prev && e.prev ? item_bytes(*e.prev) : 0);
}

/// The changes that a store knows, in order, numbered from 0: all from floor() to current(), and perhaps some earlier
/// ones. Excludes the revision that a command is still making. Invalid, with all its views, after the store's next
/// begin, proceed, compact_step or move_step.
class history {
 public:
  explicit history(const store& s);

  [[nodiscard]] revision floor() const { return std::max(store_.retained(), store_.history_from_); }
  [[nodiscard]] revision current() const { return store_.current(); }
  [[nodiscard]] std::size_t size() const { return size_; }
  /// The first change at or after the place.
  [[nodiscard]] std::size_t find(change_place p) const;
  [[nodiscard]] change_place place(std::size_t i) const;
  [[nodiscard]] revision at(std::size_t i) const { return store_.changes_.at(i); }
  [[nodiscard]] std::string_view key(std::size_t i) const { return store_.changes_.of(i).key(); }
  [[nodiscard]] event operator[](std::size_t i) const;
  /// The first change of this key at or after the revision. Does not visit the changes of other keys.
  [[nodiscard]] std::optional<event> next_of(std::string_view key, revision from) const;
  /// Appends the keys of the range that may have changes, including deleted keys. False: there are more than `most`.
  [[nodiscard]] bool keys_in(std::string_view key, std::string_view range_end, std::size_t most,
                             std::vector<std::string_view>& to) const;

  /// The lowest revision whose compaction leaves at most that much history, or else store::compacted().
  [[nodiscard]] revision compaction_to(std::uint64_t bytes_max) const;

  /// Answers a read of range_kind::versions. `when` is readable.
  void list_versions(const range_request& r, revision when, range_reply& done) const;

 private:
  [[nodiscard]] event event_of(const record& r, std::size_t version) const;

  const store& store_;
  std::size_t size_;
};

/// store::held_bytes() and the approximate memory of the changes besides their values. It differs between nodes too.
[[nodiscard]] inline std::uint64_t footprint_bytes(const store& s) {
  return s.held_bytes() + history(s).size() * version_overhead;
}

} // namespace quorumd::kv
