#include "daemon/kv/key_rights.hpp"

#include "daemon/kv/key_ranges.hpp"

#include <algorithm>
#include <iterator>

namespace quorumd::kv {
namespace {

/// The first key after this one.
std::string next_key(std::string_view key) {
  std::string next(key);
  next += '\0';
  return next;
}

/// Whether `a` ends before `b` does.
bool ends_before(std::string_view a, std::string_view b) {
  return a != no_end && (b == no_end || a < b);
}

} // namespace

void key_rights::add(std::string_view key, std::string_view range_end) {
  std::string first(key);
  std::string end = range_end.empty() ? next_key(key) : std::string(range_end);
  if (!below(first, end)) return;
  auto at = ranges_.upper_bound(first);
  if (at != ranges_.begin()) {
    const auto before = std::prev(at);
    if (before->second == no_end || first <= before->second) {
      first = before->first;
      at = before;
    }
  }
  while (at != ranges_.end() && (end == no_end || at->first <= end)) {
    if (ends_before(end, at->second)) end = at->second;
    at = ranges_.erase(at);
  }
  ranges_.emplace(std::move(first), std::move(end));
}

std::optional<std::string_view> key_rights::end_after(std::string_view key) const {
  const auto after = ranges_.upper_bound(key);
  if (after == ranges_.begin() || !below(key, std::prev(after)->second)) return std::nullopt;
  return std::prev(after)->second;
}

bool key_rights::cover(std::string_view key, std::string_view range_end) const {
  const auto end = end_after(key);
  if (!end) return false;
  return range_end.empty() || !below(key, range_end) || !ends_before(*end, range_end);
}

} // namespace quorumd::kv
