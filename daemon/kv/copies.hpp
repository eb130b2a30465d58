#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/key_tree.hpp"
#include "daemon/kv/record.hpp"
#include "daemon/kv/result.hpp"

#include <absl/container/btree_map.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace quorumd::kv {

/// The prefixes that are copies of another cluster's keys (docs/operating/sites.md). A prefix is a copy while its mark
/// exists, so this class adds nothing to the replicated state. Only a command that also sets the mark may change a
/// copy.
class copies {
 public:
  struct copy {
    const record* mark = nullptr;
    mutable std::optional<std::uint64_t> bytes{}; ///< from the first bytes_of() on
  };
  /// The copies by their prefixes.
  using marks = absl::btree_map<std::string_view, copy>;

  /// Call it whenever a key begins or ceases to exist.
  void note(const record& r, const key_tree& keys) {
    if (r.key().starts_with(mark_keys)) [[unlikely]]
      note_mark(r, keys);
  }
  /// Call subtract() before a record's newest version changes, and add() after it.
  void subtract(const record& r) {
    if (!marks_.empty()) count(r, false);
  }
  void add(const record& r) {
    if (!marks_.empty()) count(r, true);
  }
  /// The key has got this record in the place of another.
  void replace(const record& to);
  [[nodiscard]] const marks& all() const { return marks_; }
  /// The size of a copy's keys without their history, as the quota counts them. The first call visits them. A new mark
  /// does not, because a faulty HotStuff member could make all others repeat that.
  [[nodiscard]] std::uint64_t bytes_of(std::string_view prefix) const;

  /// Checks a change of the range by a command that sets the marks of these sorted prefixes. Error: is_copy.
  [[nodiscard]] result<void> check_change(std::string_view key, std::string_view range_end,
                                          std::span<const std::string_view> marked = {}) const;
  /// Errors: is_copy, mark_invalid.
  [[nodiscard]] result<void> check(const put& p) const;
  /// Likewise. `decided` says for each transaction that runs whether it has succeeded, outer before inner, in order.
  [[nodiscard]] result<void> check(const txn& t, std::span<const bool> decided) const;

 private:
  /// Checks that one command may set the marks of these prefixes, which are sorted.
  [[nodiscard]] result<void> check_marks(std::span<const std::string_view> marked) const;
  void note_mark(const record& r, const key_tree& keys);
  void count(const record& r, bool adds);
  /// The mark of the copy that contains the key, or else the first mark after the key.
  [[nodiscard]] marks::const_iterator from(std::string_view key) const;

  marks marks_;
  const key_tree* keys_ = nullptr; ///< once there is a mark
};

} // namespace quorumd::kv
