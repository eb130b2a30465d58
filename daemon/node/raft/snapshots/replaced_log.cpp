#include "daemon/node/raft/snapshots/replaced_log.hpp"

#include <algorithm>
#include <chrono>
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
  const bool is_only_group =
      context_.group() == wire::first_group && context_.state.members().roster().groups.count <= 1;
  return offered.index > context_.core.last_index() && is_only_group && witnesses_.empty() &&
         offered.members == context_.state.members().roster().members;
}

/// A corrupt or diverged member keeps its files.
bool replaced_log::may_drop() const {
  return !published_ && !context_.state.is_loading() && context_.admitted.corrupt().empty() &&
         !context_.core.has_withdrawn();
}

coro::task<void> replaced_log::make_way(snapshot_mark offered, std::uint64_t bytes) {
  auto measure = [place = context_.outside.snapshots] {
    const storage::result<std::uint64_t> free = place.files.free_bytes(place.directory);
    return std::pair(free ? *free : 0, snapshot_bytes_at(place));
  };
  const auto [free_bytes, own_bytes] = co_await context_.on_worker(std::move(measure));
  if (!may_drop() || !is_redundant(offered)) co_return;
  // The log frees its old segments by beginning a new one, and keeps up to two.
  const std::uint64_t segment_bytes = context_.outside.wal.budget().segment_bytes;
  const std::uint64_t log_bytes = context_.outside.wal.stats().disk_bytes;
  const auto suffices = [&](std::uint64_t space) {
    return space >= segment_bytes && space + log_bytes >= bytes + 2 * segment_bytes;
  };
  // If another program has the space, the member would only be without a snapshot for long.
  if (!suffices(free_bytes + own_bytes)) co_return;

  const log_index reached = context_.machine.queues().reached();
  taker_.forget(reached);
  keeps_room_until_ = context_.loop.now() + next_transfer_within;
  if (!std::exchange(lacks_snapshot_, true))
    context_.observer.snapshot_failed("this member drops its log to make room for the snapshot that replaces it");
  drop_log();
  if (!suffices(free_bytes)) co_await remove_snapshots_below(reached.next());
}

coro::task<void> replaced_log::remove_snapshots_below(log_index keep) {
  auto remove = [place = context_.outside.snapshots, keep] {
    return storage::remove_snapshots_below(place.files, place.directory, place.group, keep);
  };
  const auto removed = co_await context_.on_worker(std::move(remove));
  if (!removed) context_.observer.snapshot_failed("an old snapshot stays: " + removed.error().message());
}

void replaced_log::drop_log() {
  raft::core& core = context_.core;
  const log_index through = std::min(context_.machine.queues().applied(), core.persisted_index());
  if (through.next() < core.first_index() || !through) return;
  const snapshot_mark mark{.index = through, .term = core.term_at(through), .members = core.members_at(through)};
  context_.outside.wal.truncate_prefix(context_.group(), mark, through.next());
  core.applied(through); // the core may hear of that only at the end of the turn
  core.compacted(mark, through.next());
}

void replaced_log::installed() {
  lacks_snapshot_ = has_removed_ = false;
  published_.reset();
}

/// A start would install the published snapshot, so nothing before it is needed.
void replaced_log::free_before(const snapshot_mark& published) {
  const log_index keep_from = std::min(context_.core.persisted_index(), published.index).next();
  context_.outside.wal.truncate_prefix(context_.group(), published, keep_from);
  if (!std::exchange(has_removed_, true)) context_.tasks.spawn(remove_snapshots_below(published.index));
}

void replaced_log::maintain(bool is_receiving) {
  if (published_) {
    if (context_.outside.wal.budget().is_exhausted || context_.outside.wal.delays_puts()) free_before(*published_);
    return;
  }
  if (taker_.newest()) lacks_snapshot_ = false;
  if (is_receiving) keeps_room_until_ = context_.loop.now() + next_transfer_within;
  if (lacks_snapshot_ && context_.loop.now() >= keeps_room_until_) taker_.take_now(); // the sender may not return
}

} // namespace quorumd::node
