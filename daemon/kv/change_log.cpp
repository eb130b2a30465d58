#include "daemon/kv/change_log.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <bit>
#include <ranges>

namespace quorumd::kv {

superseded superseded::by(std::string_view key, const version& before, const version& next, std::uint64_t next_hash) {
  if (before.tombstone()) return {0, change_overhead};
  if (next.tombstone()) return by_deletion(key, before.size(), {.deleted = before.hash(key), .tombstone = next_hash});
  return {before.hash(key), before.size() + version_overhead};
}

revision change_log::at(std::size_t i) const {
  const run& r = runs_[(removed_ + i) / run_changes];
  const std::size_t slot = (removed_ + i) % run_changes;
  auto later = static_cast<std::uint64_t>(std::popcount(r.steps << (run_changes - 1 - slot)));
  for (const gap& g : r.gaps)
    if (g.slot <= slot) later += g.revisions;
  return r.first + later;
}

std::size_t change_log::first_from(revision r) const {
  std::size_t near = 1;
  while (near < size() && at(size() - near) >= r) near *= 2;
  std::size_t low = size() - std::min(near, size());
  for (std::size_t high = size(); low < high;) {
    const std::size_t middle = low + (high - low) / 2;
    if (at(middle) < r)
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

/// A tombstone before the change may be freed already. It counts like a key that never existed.
superseded change_log::own(std::size_t i) const {
  const record& r = of(i);
  const std::size_t n = r.up_to(at(i));
  QUORUMD_INVARIANT(n != 0 && r[n - 1].mod == at(i), "a change that is summed made a version that is held");
  QUORUMD_INVARIANT(n >= 2 || r[0].number() == 1, "a change that is summed follows what it superseded");
  const version& made = r[n - 1];
  return superseded::by(r.key(), n >= 2 ? r[n - 2] : version::none, made, made.tombstone() ? made.hash(r.key()) : 0);
}

std::size_t change_log::end_of(std::size_t number) const {
  return std::min((number + 1) * run_changes - removed_, size());
}

// It counts backwards, because the versions of earlier changes may be freed.
superseded change_log::total_before(std::size_t i) const {
  const std::size_t number = (removed_ + i) / run_changes;
  superseded sum = number + 1 < runs_.size() ? runs_[number + 1].before : total_;
  for (const std::size_t end = end_of(number); i < end; ++i) sum = sum - own(i);
  return sum;
}

std::size_t change_log::reaching(std::uint64_t bytes) const {
  QUORUMD_INVARIANT(!empty() && runs_.front().before.bytes < bytes && bytes <= total_.bytes, "the change is kept");
  const auto after = std::ranges::partition_point(runs_, [&](const run& r) { return r.before.bytes < bytes; });
  std::uint64_t sum = (after == runs_.end() ? total_ : after->before).bytes;
  std::size_t i = end_of(static_cast<std::size_t>(after - runs_.begin()) - 1);
  while (sum >= bytes) sum -= own(--i).bytes;
  return i;
}

std::uint64_t change_log::written_by(std::size_t i) const {
  return made_by(i).hash(of(i).key());
}

std::uint64_t change_log::written_from(std::size_t i) const {
  const std::size_t number = (removed_ + i) / run_changes;
  std::uint64_t sum = number + 1 < runs_.size() ? written_ - runs_[number + 1].written_before : 0;
  for (const std::size_t end = end_of(number); i < end; ++i) sum += written_by(i);
  return sum;
}

void change_log::push_back(revision when, record& r, superseded s, std::uint64_t hash) {
  const std::size_t slot = (removed_ + size()) % run_changes;
  if (slot == 0) {
    runs_.push_back({.first = when, .before = total_, .written_before = written_, .gaps = {}});
  } else if (when != newest_) {
    QUORUMD_INVARIANT(newest_ < when, "changes come in the order of their revisions");
    runs_.back().steps |= std::uint64_t{1} << slot;
    if (when != newest_.next()) runs_.back().gaps.push_back({slot, when - newest_ - 1});
  }
  newest_ = when;
  records_.push_back(&r);
  total_ = total_ + s;
  written_ += hash;
}

void change_log::pop_back() {
  total_ = total_ - own(size() - 1);
  written_ -= written_by(size() - 1);
  records_.pop_back();
  const std::size_t slot = (removed_ + size()) % run_changes;
  run& r = runs_.back();
  r.steps &= ~(std::uint64_t{1} << slot);
  if (!r.gaps.empty() && r.gaps.back().slot == slot) r.gaps.pop_back();
  if (slot == 0 || empty()) runs_.pop_back();
  if (empty())
    removed_ = 0;
  else
    newest_ = at(size() - 1);
}

void change_log::pop_front() {
  records_.pop_front();
  if (++removed_ < run_changes && !empty()) return;
  runs_.pop_front();
  removed_ = 0;
}

/// The oldest revision may lack some of its changes, and a snapshot may repeat a place. So it searches for the place.
void change_log::replace(const record& from, const version& made, record& to) {
  if (empty() || made.mod < at(0)) return;
  const auto changes = std::views::iota(first_from(made.mod), first_from(made.mod.next()));
  for (const std::size_t i :
       std::ranges::equal_range(changes, made.sub, {}, [this](std::size_t n) { return made_by(n).sub; }))
    if (records_[i] == &from) records_[i] = &to;
}

} // namespace quorumd::kv
