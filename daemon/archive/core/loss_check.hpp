#pragma once

#include "daemon/archive/core/branch.hpp"

namespace quorumd::archive {

/// Asks the cluster whether it has lost entries of a history's head, or of the intents after it. If so, the history is
/// given up: its head then names no data directory. A cluster cannot tell of the loss once it has dropped that log.
class loss_check {
 public:
  /// The check skips what `own` has read, so the last piece of a dead cluster need not wait. It may be null.
  loss_check(std::string history, head end, const branch* own)
      : history_(std::move(history))
      , end_(std::move(end))
      , own_(own) {}

  [[nodiscard]] action begin() const { return act::read_intents{history_, end_.at_ms}; }
  /// Takes the answer to the last action. Returns nothing when the check has ended.
  [[nodiscard]] std::optional<action> step(answer a);
  [[nodiscard]] bool is_lost() const { return state_ == state::giving_up; }

 private:
  enum class state : std::uint8_t { reading_intents, asking, giving_up };

  [[nodiscard]] std::optional<action> ask_next();

  const std::string history_;
  head end_;
  const branch* const own_;
  state state_ = state::reading_intents;
  std::vector<head> unchecked_; ///< the first one is in question
  std::size_t groups_asked_ = 0;
};

} // namespace quorumd::archive
