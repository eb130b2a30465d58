#include "tests/sim/checkers/members_checker.hpp"

#include "tests/model/spec.hpp"

#include <iterator>
#include <map>
#include <string_view>
#include <vector>

namespace quorumd::sim {
namespace {

std::string text(const configuration& c) {
  std::string s;
  const auto add = [&s](std::string_view what, const std::vector<node_id>& ids) {
    if (ids.empty()) return;
    s += what;
    for (const node_id id : ids) s += " n" + std::to_string(id.value());
  };
  add("voters", c.voters);
  add(" from", c.outgoing);
  add(" learners", c.learners);
  return s;
}

std::string text(log_index index, term of) {
  return std::to_string(index.value()) + " of term " + std::to_string(of.value());
}

} // namespace

bool may_part(const configuration& one, const configuration& other) {
  std::map<node_id, std::size_t> bits; // an id may be too large for a bit of its own
  const auto set_of = [&bits](const std::vector<node_id>& ids) {
    quorumd::model::node_set set = 0;
    for (const node_id id : ids) set |= quorumd::model::node_set{1} << bits.try_emplace(id, bits.size()).first->second;
    return set;
  };
  const quorumd::model::members a{.voters = set_of(one.voters), .outgoing = set_of(one.outgoing)};
  const quorumd::model::members b{.voters = set_of(other.voters), .outgoing = set_of(other.outgoing)};
  const quorumd::model::node_set all = a.voters | a.outgoing | b.voters | b.outgoing;
  // Compare each subset with its complement.
  for (quorumd::model::node_set here = all; here != 0; here = (here - 1) & all)
    if (a.quorum(here) && b.quorum(all & ~here)) return true;
  return false;
}

complaint members_checker::has(const log_view& log, const view& members) {
  const std::string by = "uses the members of entry " + text(members.since, members.of);
  if (members.since) {
    if (members.since > log.last || log.term_at(members.since) != members.of)
      return by + ", which is no longer in its log";
    const auto [known, is_new] = known_.try_emplace({members.since, members.of}, members.in_force);
    if (is_new && may_part(members.before, members.in_force))
      return by + ", " + text(members.in_force) +
             ": their quorums need not overlap with those of the previous members, " + text(members.before);
    if (known->second != members.in_force)
      return by + ", " + text(members.in_force) + ", which are " + text(known->second) + " elsewhere";
  }
  const log_index after = members.since ? members.since.next() : log.first;
  for (auto k = known_.lower_bound({after, term()}); k != known_.end() && k->first.first <= log.last; ++k)
    if (log.term_at(k->first.first) == k->first.second)
      return by + ", but its log has newer ones in entry " + text(k->first.first, k->first.second);
  return {};
}

complaint members_checker::snapshot(log_index last, const configuration& members) const {
  const auto after = committed_.upper_bound(last);
  if (after == committed_.begin() || std::prev(after)->second == members) return {};
  return "has a snapshot at " + std::to_string(last.value()) + " with " + text(members) +
         ", but the members there were " + text(std::prev(after)->second);
}

} // namespace quorumd::sim
