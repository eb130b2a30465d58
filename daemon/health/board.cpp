#include "daemon/health/board.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::health {

void board::post(const std::string& source, std::vector<condition> all, coro::time_point until) {
  const std::lock_guard lock(mutex_);
  reports_.erase(source);
  if (all.empty()) return;
  if (reports_.size() == sources_max) // only archivers come and go, and their reports end first
    reports_.erase(std::ranges::min_element(reports_, {}, [](const auto& each) { return each.second.until; }));
  reports_.emplace(source, report{std::move(all), until});
}

void board::withdraw(std::string_view prefix) {
  const std::lock_guard lock(mutex_);
  std::erase_if(reports_, [prefix](const auto& each) { return each.first.starts_with(prefix); });
}

std::vector<condition> board::reported(coro::time_point now) const {
  std::vector<condition> all;
  const std::lock_guard lock(mutex_);
  for (const auto& [source, r] : reports_)
    for (const condition& c : r.conditions)
      if (now < r.until && std::ranges::none_of(all, [&c](const condition& other) { return other.is_same(c); }))
        all.push_back(c);
  std::ranges::stable_sort(all, {}, &condition::how);
  return all;
}

/// A feature sums up several keyspaces, links or sites in one condition, whose subject changes with their number.
const board::sighting* board::sighting_of(const condition& c, const std::vector<condition>& all) const {
  const auto is_renamed = [&](const sighting& s) {
    return s.what.code == c.code && s.what.member.empty() && c.member.empty() &&
           std::ranges::none_of(all, [&s](const condition& other) { return other.is_same(s.what); });
  };
  auto found = std::ranges::find_if(seen_, [&c](const sighting& s) { return s.what.is_same(c); });
  if (found == seen_.end()) found = std::ranges::find_if(seen_, is_renamed);
  return found == seen_.end() ? nullptr : &*found;
}

board::changes board::observe(const std::vector<condition>& all, std::uint64_t now_ms) {
  changes out;
  std::vector<sighting> next;
  std::vector<const sighting*> continued;
  const std::lock_guard lock(mutex_);
  for (const condition& c : all) {
    const sighting* const before = continued.emplace_back(sighting_of(c, all));
    sighting& now = next.emplace_back(sighting{c, before != nullptr});
    now.what.since_ms = before != nullptr ? before->what.since_ms : now_ms;
    if (before != nullptr && (!before->has_lasted || c.how < before->what.how)) out.raised.push_back(now.what);
  }
  for (const sighting& s : seen_)
    if (s.has_lasted && std::ranges::count(continued, &s) == 0) out.cleared.push_back(s.what);
  seen_ = std::move(next);
  return out;
}

std::vector<condition> board::observed() const {
  std::vector<condition> all;
  const std::lock_guard lock(mutex_);
  all.reserve(seen_.size());
  for (const sighting& s : seen_) all.push_back(s.what);
  return all;
}

void board::date(std::vector<condition>& all, std::uint64_t now_ms) const {
  const std::lock_guard lock(mutex_);
  for (condition& c : all) {
    const sighting* const seen = sighting_of(c, all);
    c.since_ms = seen != nullptr ? seen->what.since_ms : now_ms;
  }
}

} // namespace quorumd::health
