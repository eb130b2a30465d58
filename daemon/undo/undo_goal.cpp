#include "daemon/undo/undo_goal.hpp"

#include <algorithm>

namespace quorumd::client {

undo_goal goal_at_revision(revision at, const kv::history_facts& history, revision current) {
  if (!at || at > current) return {undo_goal::obstacle::no_such_revision};
  return {at < history.compacted ? undo_goal::obstacle::compacted : undo_goal::obstacle::none, at};
}

undo_goal goal_at_time(kv::unix_seconds then, const kv::history_facts& history, revision current) {
  const std::optional<revision> at = history.times.before(then, current);
  if (!at) return {undo_goal::obstacle::time_unknown};
  const auto is_later = [&](const kv::time_span& s) {
    return s.first > history.compacted && s.first <= *at && s.until_s >= then;
  };
  if (std::ranges::any_of(history.times.all(), is_later)) return {undo_goal::obstacle::time_ambiguous};
  if (*at == revision(1)) return {undo_goal::obstacle::store_was_empty};
  return {*at < history.compacted ? undo_goal::obstacle::compacted : undo_goal::obstacle::none, *at};
}

} // namespace quorumd::client
