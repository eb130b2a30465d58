#include "daemon/kv/timelines.hpp"

#include <algorithm>
#include <iterator>

namespace quorumd::kv {

bool timelines::is_sound(std::span<const timeline> list, revision current) {
  return list.empty() || (list.size() <= size_max && std::ranges::is_sorted(list, {}, &timeline::first) &&
                          list.front().first.value() >= 2 && list.back().first.prev() <= current);
}

void timelines::begin(timeline_id id, revision current) {
  if (id == newest()) return;
  if (!list_.empty() && list_.back().first > current && of(current) != newest()) list_.pop_back();
  if (list_.size() == size_max) list_.erase(list_.begin());
  list_.push_back({id, current.next()});
}

void timelines::cut_after(revision last) {
  std::erase_if(list_, [last](const timeline& t) { return t.first.prev() > last; });
}

bool timelines::contains(timeline_id id) const {
  return std::ranges::find(list_.rbegin(), list_.rend(), id, &timeline::id) != list_.rend();
}

timeline timelines::naming(revision r) const {
  const auto later = std::ranges::upper_bound(list_, r, {}, &timeline::first);
  if (later != list_.begin() && std::prev(later)->id) return *std::prev(later);
  return later != list_.end() && later->first.prev() == r ? *later : timeline();
}

ancestry timelines::trace(history_point p, revision current) const {
  using enum ancestry::verdict;
  ancestry found{.is = unknown, .fork = newest() ? list_.back().first.prev() : revision(), .present = of(current)};
  const bool is_replaced = list_.size() > 1 && !list_[0].id && p.at < list_[1].first.prev();
  if (!p.timeline || is_replaced) return found;
  if (const auto its = std::ranges::find(list_.rbegin(), list_.rend(), p.timeline, &timeline::id);
      its != list_.rend()) {
    found.fork = its == list_.rbegin() ? current : std::prev(its)->first.prev();
    found.is = p.at <= found.fork ? own : forked;
    return found;
  }
  const auto later = std::ranges::upper_bound(list_, p.at, {}, &timeline::first);
  const bool would_know = later == list_.begin() ? list_.size() == size_max : bool(std::prev(later)->id);
  if (would_know || p.at > current) found.is = foreign;
  return found;
}

} // namespace quorumd::kv
