#include "daemon/node/raft/snapshots/replaced_log.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

/// A sender pauses for up to 10 s after a failure, and another may have to be elected.
constexpr auto next_transfer_within = std::chrono::seconds(30);

std::uint64_t snapshot_bytes_at(const snapshot_place& place) {
  const auto newest = storage::open_newest_snapshot(place.files, place.directory, place.group);
  return newest ? (*newest)->bytes() : 0;
}

} // namespace

/// The other members must be able to do without this one's files. A majority with a witness may have only one copy of
/// the data, and a member that this one does not know may be a witness. Two members that each lack another group could
/// not start, and would wait for each other.
bool replaced_log::is_redundant(const snapshot_mark& offered) const {
  const bool is_only_group = core_.group() == wire::first_group && state_.members().roster().groups.count <= 1;
  return offered.index > core_.last_index() && is_only_group && witnesses_.empty() &&
         offered.members == state_.members().roster().members;
}

/// A corrupt or diverged member keeps its files.
bool replaced_log::may_drop() const {
  return !published_ && !state_.is_loading() && turn_.admitted.corrupt().empty() && !core_.has_withdrawn();
}

coro::task<void> replaced_log::make_way(snapshot_mark offered, std::uint64_t bytes) {
  auto measure = [place = folder_.place] {
    const storage::result<std::uint64_t> free = place.files.free_bytes(place.directory);
    return std::pair(free ? *free : 0, snapshot_bytes_at(place));
  };
  const auto [free_bytes, own_bytes] = co_await folder_.on_worker(std::move(measure));
  if (!may_drop() || !is_redundant(offered)) co_return;
  // The log frees its old segments by beginning a new one, and keeps up to two.
  const std::uint64_t segment_bytes = wal_.budget().segment_bytes;
  const std::uint64_t log_bytes = wal_.stats().disk_bytes;
  const auto suffices = [&](std::uint64_t space) {
    return space >= segment_bytes && space + log_bytes >= bytes + 2 * segment_bytes;
  };
  // If another program has the space, the member would only be without a snapshot for long.
  if (!suffices(free_bytes + own_bytes)) co_return;

  const log_index reached = stores_.reached();
  taker_.forget(reached);
  keeps_room_until_ = turn_.loop.now() + next_transfer_within;
  if (!std::exchange(lacks_snapshot_, true))
    turn_.observer.snapshot_failed("this member drops its log to make room for the snapshot that replaces it");
  drop_log();
  if (!suffices(free_bytes)) co_await remove_snapshots_below(reached.next());
}

coro::task<void> replaced_log::remove_snapshots_below(log_index keep) {
  auto remove = [place = folder_.place, keep] {
    return storage::remove_snapshots_below(place.files, place.directory, place.group, keep);
  };
  const auto removed = co_await folder_.on_worker(std::move(remove));
  if (!removed) turn_.observer.snapshot_failed(std::format("an old snapshot stays: {}", removed.error().message()));
}

void replaced_log::drop_log() {
  const log_index through = std::min(stores_.applied(), core_.persisted_index());
  if (through.next() < core_.first_index() || !through) return;
  const snapshot_mark mark{.index = through, .term = core_.term_at(through), .members = core_.members_at(through)};
  wal_.truncate_prefix(core_.group(), mark, through.next());
  core_.applied(through); // the core may hear of that only at the end of the turn
  core_.compacted(mark, through.next());
}

void replaced_log::installed() {
  lacks_snapshot_ = has_removed_ = false;
  published_.reset();
}

/// A start would install the published snapshot, so nothing before it is needed.
void replaced_log::free_before(const snapshot_mark& published) {
  const log_index keep_from = std::min(core_.persisted_index(), published.index).next();
  wal_.truncate_prefix(core_.group(), published, keep_from);
  if (!std::exchange(has_removed_, true)) turn_.tasks.spawn(remove_snapshots_below(published.index));
}

void replaced_log::maintain(bool is_receiving) {
  if (published_) {
    if (wal_.budget().is_exhausted || wal_.delays_puts()) free_before(*published_);
    return;
  }
  if (taker_.newest()) lacks_snapshot_ = false;
  if (is_receiving) keeps_room_until_ = turn_.loop.now() + next_transfer_within;
  if (lacks_snapshot_ && turn_.loop.now() >= keeps_room_until_) taker_.take_now(); // the sender may not return
}

} // namespace quorumd::node
