#pragma once

#include "daemon/client/range_pages.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/undo/undo_observer.hpp"
#include "daemon/undo/undo_plan.hpp"

#include <set>

namespace quorumd::client {

/// Walks over a range of one state: a revision of the cluster, or a store from a file.
class state_walk {
 public:
  state_walk(context& s, const key_range& keys, revision at, const kv::store* file = nullptr)
      : pages_(s, {.key = keys.key, .range_end = keys.range_end, .revision = at, .keep = true})
      , rest_(keys)
      , file_(file) {}

  [[nodiscard]] bool needs_page() const { return next_ == page_.size() && has_more_; }
  [[nodiscard]] coro::task<std::optional<call_error>> read_page();
  /// Null at the end.
  [[nodiscard]] const kv::key_value_view* front() const { return next_ == page_.size() ? nullptr : &page_[next_]; }
  void pop() { ++next_; }

 private:
  range_pages pages_;
  key_range rest_;
  const kv::store* const file_;
  chunk_ref bytes_;
  kv::key_values page_;
  std::size_t next_ = 0;
  bool has_more_ = true;
};

struct undo_summary {
  std::uint64_t restores = 0;
  std::uint64_t reverts = 0;
  std::uint64_t deletes = 0;
  std::uint64_t leased = 0;                                    ///< left out
  std::uint64_t copies = 0;                                    ///< left out
  std::vector<std::pair<const char*, std::string>> examples{}; ///< actions and keys

  [[nodiscard]] std::uint64_t steps() const { return restores + reverts + deletes; }
};

/// Compares an old state with the present one, and drafts the writes that lead back.
class undo_preview {
 public:
  /// The summary has at most `examples_max` examples of each action.
  undo_preview(context& s, undo_draft& into, undo_observer& observer, bool only_deleted, std::size_t examples_max)
      : cluster_(s)
      , draft_(into)
      , observer_(observer)
      , only_deleted_(only_deleted)
      , examples_max_(examples_max) {}

  /// The walks outlive the call.
  [[nodiscard]] coro::task<undo_failure> compare(state_walk* old, state_walk* now);
  [[nodiscard]] const undo_summary& summary() const { return summary_; }

 private:
  [[nodiscard]] coro::task<std::optional<call_error>> find_copies();
  void add_copy(std::string_view prefix);
  [[nodiscard]] bool is_copy(std::string_view key) const;
  [[nodiscard]] storage::result<void> take(const kv::key_value_view* old, const kv::key_value_view* now);

  context& cluster_;
  undo_draft& draft_;
  undo_observer& observer_;
  const bool only_deleted_;
  const std::size_t examples_max_;
  std::set<std::string, std::less<>> copied_prefixes_;
  undo_summary summary_;
};

} // namespace quorumd::client
