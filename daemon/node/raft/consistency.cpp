#include "daemon/node/raft/consistency.hpp"

#include "daemon/node/common/members/roster.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

constexpr auto after_start = std::chrono::seconds(1); // until the members are connected

bool contains(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::contains(names, name);
}

} // namespace

void consistency::maintain(coro::time_point now) {
  if (every_ <= every_.zero()) return;
  if (next_ == coro::time_point()) next_ = now + std::min<coro::duration>(every_, after_start);
  if (now < next_) return;
  next_ = now + every_;
  status_.collect(now, [this](const std::vector<client::status_row>& rows) { compare(rows); });
}

/// Says from whom the state differs, and since which revision.
std::string consistency::describe(const client::verification& v, const std::string& who) const {
  std::vector<std::string> others = v.same;
  if (others.empty()) others = v.differ;
  std::erase(others, who);
  std::string text = std::format("its state differs from that of {} at index {}", joined(others), v.at.value());
  const client::state_mark equal = v.equal.index ? v.equal : equal_;
  const revision from = std::min(equal.revision.next(), v.unequal.revision);
  if (v.unequal.revision)
    text += std::format(", first between revisions {} and {}", from.value(), v.unequal.revision.value());
  if (v.same.empty()) text += ", and no majority of the members agrees on which is right";
  return text;
}

std::vector<client::status_row> comparable(std::vector<client::status_row> rows) {
  for (client::status_row& r : rows)
    if (r.error.empty() && r.speaks != client::protocol_level) r.error = "it runs another version";
  return rows;
}

void consistency::note_further_groups(const std::vector<client::status_row>& rows) {
  auto before = std::exchange(in_any_group_, corrupt_);
  for (const client::status_row& r : rows) {
    if (!r.error.empty()) in_any_group_.insert(before.extract(r.id));
    for (const client::group_report& g : r.further)
      if (!g.corrupt.empty()) in_any_group_.emplace(r.id, g.corrupt);
  }
}

void consistency::compare(const std::vector<client::status_row>& answers) {
  const std::vector<client::status_row> rows = comparable(answers);
  const client::verification v = client::verify(rows);
  if (v.differ.empty() && v.same.size() > 1)
    for (const client::status_row& r : rows)
      for (const client::state_mark& m : r.marks)
        if (m.index == v.at) equal_ = m;
  std::erase_if(corrupt_, [&](const auto& c) { // removed members are forgotten, too
    const auto row = std::find_if(rows.begin(), rows.end(), [&](const auto& r) { return r.id == c.first; });
    return row == rows.end() || contains(v.same, row->name);
  });
  for (const client::status_row& r : rows)
    if (r.error.empty() && contains(v.differ, r.name)) corrupt_[r.id] = describe(v, r.name);
  note_further_groups(answers);
  if (const std::string& self = identity_.name; contains(v.differ, self)) {
    if (const std::string why = describe(v, self); health_.judge(why)) snapshots_.state_lost(why);
  } else if (contains(v.same, self) && v.majority) {
    health_.judge({});
  }
}

} // namespace quorumd::node
