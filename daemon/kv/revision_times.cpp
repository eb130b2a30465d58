#include "daemon/kv/revision_times.hpp"

#include <algorithm>
#include <functional>

namespace quorumd::kv {

namespace {

/// A store with little history gets few spans, so the table stays small beside what the quota counts.
constexpr std::size_t spans_least = 64;
constexpr unix_seconds decline_s_max = 60;
constexpr std::uint64_t mass_bytes_least = std::uint64_t{64} * 1024;

time_span merged(const time_span& a, const time_span& b, revision compacted) {
  const unix_seconds from_s = std::min(a.from_s, b.from_s);
  return {a.first, from_s, from_s == 0 ? 0 : std::max(a.until_s, b.until_s),
          a.mass_deletion > compacted ? a.mass_deletion : b.mass_deletion};
}

} // namespace

bool revision_times::is_sound(std::span<const time_span> list, revision current) {
  return list.empty() ||
         (list.size() <= size_max && list.front().first.value() >= 2 && list.back().first <= current.next() &&
          std::ranges::adjacent_find(list, std::greater_equal(), &time_span::first) == list.end());
}

void revision_times::begin(unix_seconds now, revision current, revision compacted) {
  if (!list_.empty() && list_.back().first > current) list_.pop_back();
  if (now == this->now()) return;
  const std::size_t most = std::min<std::uint64_t>(size_max, spans_least + (current - compacted));
  if (list_.size() >= most) thin_out(most - most / 4, compacted);
  list_.push_back({current.next(), now, now});
}

/// Merges the neighbours that are closest for their age.
void revision_times::thin_out(std::size_t size, revision compacted) {
  const std::uint64_t newest_s = std::ranges::max(list_, {}, &time_span::until_s).until_s;
  const auto loss = [&](std::size_t i) {
    const time_span both = merged(list_[i], list_[i + 1], compacted);
    if (both.from_s == 0) return UINT64_MAX;
    return (std::uint64_t{both.until_s - both.from_s} << 24) / (newest_s - both.until_s + 1);
  };
  while (list_.size() > size) {
    std::vector<std::uint64_t> losses(list_.size() - 1);
    for (std::size_t i = 0; i != losses.size(); ++i) losses[i] = loss(i);
    const auto bound = losses.begin() + static_cast<std::ptrdiff_t>(list_.size() - size - 1);
    std::ranges::nth_element(losses, bound);
    std::size_t kept = 0;
    for (std::size_t i = 0; i != list_.size(); ++i, ++kept) {
      const bool merges = i + 1 != list_.size() && loss(i) <= *bound;
      list_[kept] = merges ? merged(list_[i], list_[i + 1], compacted) : list_[i];
      if (merges) ++i;
    }
    list_.resize(kept);
  }
  list_.shrink_to_fit();
}

void revision_times::note_deletion(revision at, std::uint64_t from_bytes, std::uint64_t to_bytes,
                                   std::uint64_t history_bytes_max) {
  if (from_bytes >= decline_.from_bytes || now() - decline_.at_s > decline_s_max) decline_ = {at, now(), from_bytes};
  if (to_bytes + std::max(mass_bytes_least, std::min(decline_.from_bytes, history_bytes_max) / 10) >
      decline_.from_bytes)
    return;
  const revision first = std::exchange(decline_, {}).first;
  if (list_.empty()) list_.push_back({first}); // its time is unknown
  time_span& its =
      *std::prev(std::ranges::upper_bound(list_, std::max(first, list_.front().first), {}, &time_span::first));
  if (!its.mass_deletion) its.mass_deletion = first;
  // That mark may be compacted already, so this revision gets one too.
  if (!list_.back().mass_deletion) list_.back().mass_deletion = at;
  if (list_.back().mass_deletion != at && list_.size() != size_max) list_.push_back({at, now(), now(), at});
}

void revision_times::cut_after(revision last) {
  std::erase_if(list_, [last](const time_span& s) { return s.first > last.next(); });
  if (!list_.empty() && list_.back().mass_deletion > last) list_.back().mass_deletion = {};
}

time_span revision_times::of(revision r) const {
  const auto later = std::ranges::upper_bound(list_, r, {}, &time_span::first);
  return later == list_.begin() ? time_span() : *std::prev(later);
}

std::optional<revision> revision_times::before(unix_seconds then, revision current) const {
  bool is_known = true;
  for (auto s = list_.rbegin(); s != list_.rend(); ++s) {
    if (s->first > current) continue;
    if (s->from_s != 0 && s->until_s < then) return is_known ? std::optional(current) : std::nullopt;
    is_known = s->from_s != 0;
    current = s->first.prev();
  }
  return is_known && current == revision(1) ? std::optional(current) : std::nullopt;
}

const time_span* revision_times::mass_deletion(unix_seconds from, unix_seconds until, revision compacted) const {
  const auto found = std::ranges::find_if(
      list_, [&](const time_span& s) { return s.mass_deletion > compacted && s.until_s >= from && s.from_s <= until; });
  return found == list_.end() ? nullptr : &*found;
}

} // namespace quorumd::kv
