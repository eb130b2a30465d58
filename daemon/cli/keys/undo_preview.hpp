#pragma once

#include "daemon/cli/framework/json_output.hpp"
#include "daemon/cli/keys/key_range.hpp"
#include "daemon/cli/keys/range_pages.hpp"
#include "daemon/cli/keys/undo_plan.hpp"
#include "daemon/kv/store.hpp"

#include <set>

namespace quorumd::cli {

/// Walks over a range of one state: a revision of the cluster, or a store from a file.
class state_walk {
 public:
  state_walk(command_context& s, const key_range& keys, revision at, const kv::store* file = nullptr)
      : pages_(s, {.key = keys.key, .range_end = keys.range_end, .revision = at, .keep = true})
      , rest_(keys)
      , file_(file) {}

  [[nodiscard]] bool needs_page() const { return next_ == page_.size() && has_more_; }
  [[nodiscard]] coro::task<std::optional<client::call_error>> read_page();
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

/// Compares an old state with the present one, and drafts the writes that lead back.
class undo_preview {
 public:
  undo_preview(command_context& s, undo_draft& into, bool only_deleted, std::size_t shown_max)
      : session_(s)
      , draft_(into)
      , only_deleted_(only_deleted)
      , shown_max_(shown_max) {}

  /// Returns the exit code. The walks outlive the call.
  [[nodiscard]] coro::task<int> compare(state_walk* old, state_walk* now);
  [[nodiscard]] bool is_empty() const { return restores_ + reverts_ + deletes_ == 0; }
  /// `goal` describes the old state.
  [[nodiscard]] std::string text(const std::string& goal) const;

 private:
  [[nodiscard]] coro::task<std::optional<client::call_error>> find_copies();
  void add_copy(std::string_view prefix);
  [[nodiscard]] bool is_copy(std::string_view key) const;
  [[nodiscard]] storage::result<void> take(const kv::key_value_view* old, const kv::key_value_view* now);

  command_context& session_;
  undo_draft& draft_;
  const bool only_deleted_;
  const std::size_t shown_max_;
  std::set<std::string, std::less<>> copied_prefixes_;
  std::vector<std::pair<const char*, std::string>> shown_; ///< actions and keys
  std::uint64_t restores_ = 0;
  std::uint64_t reverts_ = 0;
  std::uint64_t deletes_ = 0;
  std::uint64_t leased_ = 0;
  std::uint64_t copies_ = 0;
};

} // namespace quorumd::cli
