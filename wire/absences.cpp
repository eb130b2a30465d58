#include "wire/absences.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::wire {

void absences::note(node_id id, absence a, coro::time_point now) {
  // Other machines choose parts of the reason, and it ends up in texts that must be UTF-8.
  a.reason.resize(std::min(a.reason.size(), reason_bytes_max));
  std::ranges::replace_if(a.reason, [](char c) { return c < ' ' || c > '~'; }, '?');
  const std::lock_guard lock(mutex_);
  if (nodes_.size() >= nodes_max && !nodes_.contains(id)) return;
  noted& last = nodes_[id];
  last.at = now;
  if (a.why != absence::cause::silent || last.what.why != absence::cause::split) last.what = std::move(a);
}

void absences::forget(node_id id) {
  const std::lock_guard lock(mutex_);
  nodes_.erase(id);
}

void absences::expire(coro::time_point now) {
  const std::lock_guard lock(mutex_);
  std::erase_if(nodes_, [now](const auto& each) { return now - each.second.at >= kept_for; });
}

absence_map absences::all() const {
  const std::lock_guard lock(mutex_);
  absence_map out;
  for (const auto& [id, last] : nodes_) out.emplace(id, last.what);
  return out;
}

} // namespace quorumd::wire
