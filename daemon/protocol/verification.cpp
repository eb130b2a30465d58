#include "daemon/protocol/verification.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace quorumd::client {
namespace {

using compared = std::vector<const status_row*>;

/// Members whose states have the same hash.
struct holders_of_one {
  std::vector<std::string> names;
  std::size_t voters = 0;
};

std::optional<state_mark> mark_at(const status_row& r, log_index index) {
  for (const state_mark& m : r.marks)
    if (m.index == index) return m;
  return std::nullopt;
}

bool has_mark(const status_row& r, log_index index) {
  return mark_at(r, index).has_value();
}

/// The highest index at which most members have a mark; 0 if no two members have one in common.
log_index best_index(const compared& rows) {
  std::map<log_index, std::size_t> holders;
  for (const status_row* r : rows)
    for (const state_mark& m : r->marks) ++holders[m.index];
  log_index best;
  std::size_t most = rows.size() == 1 ? 1 : 2;
  for (const auto& [index, count] : holders) {
    if (count < most) continue;
    most = count;
    best = index;
  }
  return best;
}

/// The indexes at which all members have a mark, ascending.
std::set<log_index> common_indexes(const compared& rows) {
  std::set<log_index> all;
  for (const state_mark& m : rows.front()->marks)
    if (std::all_of(rows.begin(), rows.end(), [&](const status_row* r) { return has_mark(*r, m.index); }))
      all.insert(m.index);
  return all;
}

void find_where(const compared& rows, verification& v) {
  for (const log_index index : common_indexes(rows)) {
    const state_mark first = *mark_at(*rows.front(), index);
    const bool equal = std::all_of(rows.begin(), rows.end(),
                                   [&](const status_row* r) { return mark_at(*r, index)->hash == first.hash; });
    if (!equal) {
      v.unequal = first;
      return;
    }
    v.equal = first;
  }
}

} // namespace

verification verify(std::span<const status_row> rows) {
  verification v;
  compared answered;
  std::size_t voters = 0;
  for (const status_row& r : rows) {
    if (r.witness) continue;
    if (!r.learner) ++voters;
    if (r.error.empty())
      answered.push_back(&r);
    else
      v.missing.push_back(r.name);
  }
  if (answered.empty()) return v;
  v.at = best_index(answered);
  std::erase_if(answered, [&](const status_row* r) {
    if (v.at && has_mark(*r, v.at)) return false;
    v.missing.push_back(r->name);
    return true;
  });
  if (answered.empty()) return v;
  std::map<std::uint64_t, holders_of_one> all;
  for (const status_row* r : answered) {
    holders_of_one& h = all[mark_at(*r, v.at)->hash];
    h.names.push_back(r->name);
    if (!r->learner) ++h.voters;
  }
  const auto most = std::max_element(all.begin(), all.end(),
                                     [](const auto& a, const auto& b) { return a.second.voters < b.second.voters; });
  v.majority = 2 * most->second.voters > voters;
  const auto voices = std::count_if(all.begin(), all.end(), [](const auto& h) { return h.second.voters != 0; });
  const bool agreed = v.majority || voices == 1 || all.size() == 1;
  for (const auto& [hash, h] : all) {
    auto& to = agreed && hash == most->first ? v.same : v.differ;
    to.insert(to.end(), h.names.begin(), h.names.end());
  }
  if (!v.differ.empty()) find_where(answered, v);
  return v;
}

std::size_t groups_in(std::span<const status_row> rows) {
  std::size_t further = 0;
  for (const status_row& r : rows) further = std::max(further, r.further.size());
  return further + 1;
}

verification verify_all_groups(std::span<const status_row> rows) {
  const auto badness = [](const verification& v) { return std::tuple(!v.differ.empty(), !v.at, v.missing.size()); };
  verification worst = verify(rows);
  std::vector<status_row> of_group(rows.begin(), rows.end());
  for (std::size_t n = 2; n <= groups_in(rows); ++n) {
    worst.group = std::max<std::size_t>(worst.group, 1);
    for (status_row& r : of_group)
      r.marks = n - 2 < r.further.size() ? r.further[n - 2].marks : std::vector<state_mark>();
    verification v = verify(of_group);
    v.group = n;
    if (badness(v) > badness(worst)) worst = std::move(v);
  }
  return worst;
}

} // namespace quorumd::client
