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

const board::sighting* board::sighting_of(const condition& c) const {
  const auto found = std::ranges::find_if(seen_, [&c](const sighting& s) { return s.what.is_same(c); });
  return found == seen_.end() ? nullptr : &*found;
}

board::changes board::observe(std::vector<condition> all, std::uint64_t now_ms) {
  changes out;
  std::vector<sighting> next;
  const std::lock_guard lock(mutex_);
  for (const sighting& s : seen_)
    if (s.has_lasted && std::ranges::none_of(all, [&s](const condition& c) { return c.is_same(s.what); }))
      out.cleared.push_back(s.what);
  for (condition& c : all) {
    const sighting* const before = sighting_of(c);
    c.since_ms = before != nullptr ? before->what.since_ms : now_ms;
    if (before != nullptr && !before->has_lasted) out.raised.push_back(c);
    next.push_back({std::move(c), before != nullptr});
  }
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
    const sighting* const seen = sighting_of(c);
    c.since_ms = seen != nullptr ? seen->what.since_ms : now_ms;
  }
}

} // namespace quorumd::health
