#include "consensus/raft/core.hpp"

#include <algorithm>
#include <format>

namespace quorumd::raft {
namespace {

std::string number(log_index i) {
  return std::to_string(i.value());
}
std::string number(term t) {
  return std::to_string(t.value());
}

std::optional<std::string> validate_configurations(const initial_state& s) {
  log_index before = s.start.index;
  for (const entry& e : s.configurations) {
    if (e.index() <= before || e.index() > s.last)
      return std::format("the change of members at index {} is outside of the log", number(e.index()));
    if (e.kind() != entry_kind::members || !decode_configuration(e.payload()))
      return std::format("the change of members at index {} cannot be read", number(e.index()));
    before = e.index();
  }
  return std::nullopt;
}

std::optional<std::string> validate_runs(const initial_state& s) {
  if (s.runs.empty()) {
    if (s.last != s.start.index)
      return std::format("the log ends at index {}, but no terms are known for it", number(s.last));
    return std::nullopt;
  }
  if (s.runs.front().first != s.start.index.next())
    return std::format("the log's first entry is index {}, but its start is index {}", number(s.runs.front().first),
                       number(s.start.index));
  term before = s.start.term;
  log_index first_before;
  for (const term_run& run : s.runs) {
    const bool first = !first_before;
    if (run.term < before || (!first && run.term == before))
      return std::format("the log's term falls from {} to {} at index {}", number(before), number(run.term),
                         number(run.first));
    if (run.first <= first_before)
      return std::format("the log's terms are out of order at index {}", number(run.first));
    before = run.term;
    first_before = run.first;
  }
  if (first_before > s.last)
    return std::format("the log ends at index {}, before its last term begins at {}", number(s.last),
                       number(first_before));
  return std::nullopt;
}

} // namespace

std::optional<std::string> validate(const initial_state& s) {
  if (auto error = validate(s.start.members)) return error;
  if (s.last < s.start.index)
    return std::format("the log ends at index {}, before its start at index {}", number(s.last), number(s.start.index));
  if (auto error = validate_runs(s)) return error;
  if (auto error = validate_configurations(s)) return error;
  const term last_term = s.runs.empty() ? s.start.term : s.runs.back().term;
  if (s.hard.term < last_term)
    return std::format("the stored term is {}, but the log holds an entry of term {}", number(s.hard.term),
                       number(last_term));
  if (s.commit > s.last)
    return std::format("index {} is known to be committed, but the log ends at index {}: acknowledged entries are "
                       "missing from this log",
                       number(s.commit), number(s.last));
  if (s.applied > s.last)
    return std::format("the state machine holds index {}, but the log ends at index {}: acknowledged entries are "
                       "missing from this log",
                       number(s.applied), number(s.last));
  if (s.commit < s.start.index || s.applied < s.start.index)
    return std::format("the log starts after index {}, but only index {} is committed and applied",
                       number(s.start.index), number(std::min(s.commit, s.applied)));
  return std::nullopt;
}

} // namespace quorumd::raft
