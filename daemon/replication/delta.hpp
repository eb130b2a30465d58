#pragma once

#include "daemon/kv/command.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::replication {

struct change {
  enum class kind : std::uint8_t { put, erase, attach };
  kind what = kind::put;
  std::string text{};     ///< put: the value. erase: the name after the range, or empty for one key
  std::int64_t lease = 0; ///< attach

  /// A change that the source reports. A deletion drops the value, so that the source cannot turn it into a range.
  [[nodiscard]] static change of_key(bool is_deleted, std::string value) {
    return is_deleted ? change{.what = kind::erase} : change{.text = std::move(value)};
  }
};

/// The difference between two states: the last change of each name.
class delta {
 public:
  void add(std::string name, change c) {
    if (const auto earlier = changes_.find(name); earlier != changes_.end())
      bytes_ -= name.size() + earlier->second.text.size();
    bytes_ += name.size() + c.text.size();
    changes_.insert_or_assign(std::move(name), std::move(c));
  }
  void add(delta later) {
    for (auto& [name, c] : later.changes_) add(name, std::move(c));
  }

  [[nodiscard]] const std::map<std::string, change>& changes() const { return changes_; }
  [[nodiscard]] std::size_t size() const { return changes_.size(); }
  /// The size of the names and texts.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  std::map<std::string, change> changes_;
  std::size_t bytes_ = 0;
};

/// The transaction that applies a delta to a copy, and moves the copy's checkpoint from `before` to `after`. If the
/// checkpoint is not `before`, it only reads the checkpoint. So it takes effect once, even if it is repeated or two
/// writers run. The names of the changes are keys. The result refers to all arguments.
[[nodiscard]] kv::txn checkpointed_write(const delta& d, std::string_view checkpoint_key,
                                         const std::optional<std::string>& before, std::string_view after);

/// The size of the deltas that a target takes in one checkpointed_write(). It is learned from the target's refusals.
struct delta_limits {
  enum class excess : std::uint8_t { operations, bytes };

  std::size_t changes_max = 3969; ///< 63 lists of 63 fit the usual limit of 128 operations
  std::size_t bytes_max = kv::widest_limits.bytes;
  std::size_t change_bytes = 0; ///< the encoding of a change, besides its name and text
  std::size_t checkpoint_bytes = 0;

  /// A single change always fits, because it cannot be split.
  [[nodiscard]] bool fits(std::size_t changes, std::size_t bytes) const;
  /// These limits, with a further one for bytes.
  [[nodiscard]] delta_limits within(std::size_t budget) const {
    return {changes_max, std::min(bytes_max, budget), change_bytes, checkpoint_bytes};
  }
  /// Lowers a limit until the refused delta no longer fits. Returns false if that delta cannot be split.
  [[nodiscard]] bool lower(excess of, std::size_t changes, std::size_t bytes);
};

} // namespace quorumd::replication
