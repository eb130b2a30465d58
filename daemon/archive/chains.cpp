#include "daemon/archive/chains.hpp"

#include <algorithm>
#include <numeric>
#include <set>

namespace quorumd::archive {

namespace {

std::uint64_t floor_second(std::uint64_t ms) {
  return ms - ms % 1000;
}
std::uint64_t next_second(std::uint64_t ms) {
  return floor_second(ms) + 1000;
}

} // namespace

chains::chains(std::vector<object_name> all, std::optional<head> end)
    : head_(std::move(end))
    , end_ms_(head_ ? head_->at_ms : 0)
    , pieces_(std::move(all)) {
  std::ranges::sort(pieces_);
  std::map<point_id, object_name> snapshots;
  for (const object_name& o : pieces_)
    if (o.is == object_name::kind::snapshot) snapshots[o.id] = o;
  for (const object_name& o : pieces_) {
    if (o.is == object_name::kind::end) {
      ends_[o.from] = o.at_ms;
      strays_.push_back(o);
    }
    if (o.is == object_name::kind::intent) intents_.push_back(o);
    if (o.is != object_name::kind::seal) continue;
    if (const auto its = snapshots.extract(o.id))
      bases_.push_back({its.mapped(), o});
    else
      strays_.push_back(o);
  }
  for (const auto& [id, o] : snapshots) strays_.push_back(o);
  std::erase_if(pieces_, [](const object_name& o) { return o.is != object_name::kind::piece; });
  index();
  for (const std::uint64_t ms : reach_ms_) end_ms_ = std::max(end_ms_, ms);
  for (const base& b : bases_) end_ms_ = std::max(end_ms_, reach_ms(b));
}

void chains::index() {
  by_id_.resize(pieces_.size());
  std::iota(by_id_.begin(), by_id_.end(), 0);
  by_from_ = by_id_;
  std::ranges::sort(by_id_, {}, [this](std::uint32_t i) { return pieces_[i].id; });
  std::ranges::sort(by_from_, {}, [this](std::uint32_t i) { return pieces_[i].from; });
  reach_ms_.assign(pieces_.size(), 0);
  for (std::size_t i = pieces_.size(); i-- != 0;) reach_ms_[i] = reach_ms(pieces_[i].id, pieces_[i].at_ms);
  bases_by_point_.clear();
  for (std::size_t i = 0; i != bases_.size(); ++i) bases_by_point_.emplace(bases_[i].snapshot.from, i);
}

void chains::exclude(const object_name& o) {
  std::erase(pieces_, o);
  std::erase_if(bases_, [&](const base& b) { return b.snapshot == o; });
  index();
}

std::uint32_t chains::ending_at(point_id point) const {
  const auto found = std::ranges::equal_range(by_id_, point, {}, [this](std::uint32_t i) { return pieces_[i].id; });
  return found.empty() ? none : found.front();
}

/// The oldest branch that reaches the time is best: a later one may stem from a cluster that was rolled back.
std::uint32_t chains::best_from(point_id point, std::uint64_t at_ms) const {
  const auto found = std::ranges::equal_range(by_from_, point, {}, [this](std::uint32_t i) { return pieces_[i].from; });
  const auto rank = [&](std::uint32_t i) { return std::pair(std::min(reach_ms_[i], at_ms), none - i); };
  return found.empty() ? none : std::ranges::max(found, {}, rank);
}

/// 0 unless the head or an end names the point.
std::uint64_t chains::current_ms(point_id point) const {
  const auto end = ends_.find(point);
  return std::max(end != ends_.end() ? end->second : 0, head_ && head_->point == point ? head_->at_ms : 0);
}

std::uint64_t chains::reach_ms(point_id point, std::uint64_t begun_ms) const {
  const std::uint32_t next = best_from(point);
  return std::max({begun_ms, current_ms(point), next == none ? 0 : reach_ms_[next]});
}

const chains::base* chains::base_at(point_id point, std::uint64_t sealed_ms_max) const {
  const base* newest = nullptr;
  for (auto [at, end] = bases_by_point_.equal_range(point); at != end; ++at)
    if (bases_[at->second].seal.at_ms <= sealed_ms_max) newest = &bases_[at->second];
  return newest;
}

/// A chain also serves the second after its end. Otherwise no time would name its last writes.
time_range chains::range_of(const base& b) const {
  return {next_second(b.seal.at_ms), next_second(std::max(b.seal.at_ms, reach_ms(b)))};
}

std::vector<time_range> chains::ranges() const {
  std::vector<time_range> all;
  for (const base& b : bases_) {
    const time_range its = range_of(b);
    if (all.empty() || all.back().until_ms + 1000 < its.from_ms) all.push_back(its);
    all.back().until_ms = std::max(all.back().until_ms, its.until_ms);
  }
  return all;
}

std::vector<time_range> chains::gaps() const {
  std::vector<time_range> all;
  if (pieces_.empty()) return all; // an archive of only snapshots never has the times between them
  const auto lone_seal = std::ranges::find(strays_, object_name::kind::seal, &object_name::is);
  std::uint64_t next_ms = lone_seal == strays_.end() ? latest : next_second(lone_seal->at_ms);
  for (const time_range& r : ranges()) {
    if (next_ms < r.from_ms) all.push_back({next_ms, r.from_ms - 1000});
    next_ms = r.until_ms + 1000;
  }
  if (next_ms <= end_ms_) all.push_back({next_ms, floor_second(end_ms_)});
  return all;
}

/// A snapshot stays until the next one is older than the retention.
std::chrono::milliseconds chains::kept() const {
  const std::uint64_t from_ms = bases_.size() < 2 ? end_ms_ : std::min(end_ms_, bases_[1].seal.at_ms);
  return std::chrono::milliseconds(end_ms_ - from_ms);
}

std::vector<object_name> chains::contents() const {
  std::vector<object_name> all = pieces_;
  for (const base& b : bases_) all.push_back(b.snapshot);
  return all;
}

std::optional<std::uint64_t> chains::last_good(std::uint64_t at_ms) const {
  std::optional<std::uint64_t> found;
  for (const time_range& r : ranges())
    if (r.from_ms <= at_ms) found = std::min(r.until_ms, floor_second(at_ms));
  return found;
}

std::optional<chain> chains::chain_to(std::uint64_t at_ms) const {
  const std::uint64_t needed_ms = at_ms == latest ? end_ms_ : at_ms;
  auto b = std::find_if(bases_.rbegin(), bases_.rend(),
                        [&](const base& each) { return each.seal.at_ms < at_ms && reach_ms(each) >= needed_ms; });
  if (b == bases_.rend())
    b = std::find_if(bases_.rbegin(), bases_.rend(),
                     [&](const base& each) { return range_of(each).until_ms == at_ms; });
  if (b == bases_.rend()) return std::nullopt;
  chain found{.snapshot = b->snapshot, .complete_ms = std::max(b->snapshot.at_ms, current_ms(b->snapshot.from))};
  // Renamed objects could form a cycle.
  for (std::uint32_t i = best_from(b->snapshot.from, at_ms);
       i != none && found.complete_ms < at_ms && found.pieces.size() != pieces_.size();
       i = best_from(pieces_[i].id, at_ms)) {
    found.pieces.push_back(pieces_[i]);
    found.complete_ms = std::max({found.complete_ms, pieces_[i].at_ms, current_ms(pieces_[i].id)});
  }
  return found;
}

std::vector<point_id> chains::branch_ends() const {
  constexpr std::size_t ends_max = 5; // each may cost a restore a whole replay
  std::set<std::pair<std::uint64_t, point_id>, std::greater<>> by_time;
  const auto add = [&](point_id point, std::uint64_t at_ms) {
    if (best_from(point) == none) by_time.emplace(reach_ms(point, at_ms), point);
  };
  for (const object_name& piece : pieces_) add(piece.id, piece.at_ms);
  for (const base& b : bases_) add(b.snapshot.from, b.snapshot.at_ms);
  std::vector<point_id> ends;
  if (head_) ends.push_back(head_->point);
  for (const auto& [at_ms, point] : by_time)
    if (ends.size() < ends_max && std::ranges::count(ends, point) == 0 && base_of(point) != nullptr)
      ends.push_back(point);
  return ends;
}

std::optional<chain> chains::chain_to(point_id end) const {
  const base* const b = base_of(end);
  if (b == nullptr) return std::nullopt;
  chain found{.snapshot = b->snapshot, .complete_ms = std::max(b->snapshot.at_ms, current_ms(end))};
  for (point_id point = end; point != b->snapshot.from; point = found.pieces.back().from) {
    found.pieces.push_back(pieces_[ending_at(point)]);
    found.complete_ms = std::max(found.complete_ms, found.pieces.back().at_ms);
  }
  std::ranges::reverse(found.pieces);
  return found;
}

const chains::base* chains::base_of(point_id point) const {
  for (std::uint32_t before = none;; point = pieces_[before].from) {
    if (const base* const b = base_at(point, latest)) return b;
    const std::uint32_t i = ending_at(point);
    if (i >= std::exchange(before, i)) return nullptr;
  }
}

std::vector<object_name> chains::expired(std::uint64_t cutoff_ms, point_id own) const {
  std::vector<object_name> gone = intents_;
  gone.resize(gone.size() - std::min(gone.size(), intents_max));
  // Nothing else expires before a snapshot at the cutoff supersedes it.
  const auto later =
      std::ranges::lower_bound(bases_, floor_second(cutoff_ms - std::min<std::uint64_t>(cutoff_ms, 1000)), {},
                               [](const base& b) { return b.seal.at_ms; });
  if (later == bases_.begin()) return gone;
  const std::uint64_t horizon_ms = std::prev(later)->seal.at_ms;
  std::vector<bool> is_kept(pieces_.size());
  std::set<const base*> needed;
  const auto keep_way_to = [&](point_id point) {
    for (std::uint32_t i = 0; base_at(point, horizon_ms) == nullptr; point = pieces_[i].from) {
      i = ending_at(point);
      if (i == none || is_kept[i]) return;
      is_kept[i] = true;
    }
    needed.insert(base_at(point, horizon_ms));
  };
  keep_way_to(own);
  if (head_) keep_way_to(head_->point);
  for (const auto& [point, at_ms] : ends_)
    if (at_ms >= horizon_ms) keep_way_to(point);
  for (const object_name& piece : pieces_)
    if (piece.at_ms >= horizon_ms) keep_way_to(piece.from);
  for (std::size_t i = 0; i != pieces_.size(); ++i)
    if (!is_kept[i] && pieces_[i].at_ms < std::min(horizon_ms, std::prev(later)->snapshot.at_ms))
      gone.push_back(pieces_[i]);
  for (const base& b : bases_)
    if (b.seal.at_ms < horizon_ms && !needed.contains(&b)) gone.insert(gone.end(), {b.snapshot, b.seal});
  std::ranges::copy_if(strays_, std::back_inserter(gone), [&](const object_name& o) { return o.at_ms < horizon_ms; });
  std::ranges::sort(gone);
  return gone;
}

} // namespace quorumd::archive
