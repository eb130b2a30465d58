#include "daemon/node/raft/snapshots/keyspace_eraser.hpp"

#include "consensus/storage/erasure_schedule.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/node/state/catalog.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <span>
#include <string>
#include <utility>

namespace quorumd::node {
namespace {

constexpr auto erasure_poll = std::chrono::milliseconds(500);
/// Writes that were in flight at the deletion reach the log in this time. Followers get as long to fetch them.
constexpr auto erasure_delay = std::chrono::seconds(2);
constexpr auto erasure_retry = std::chrono::minutes(1);

std::string erasure_record(const snapshot_place& place) {
  return storage::join(place.directory, hex64(place.group.value()) + ".erased");
}

bool was_erased(const snapshot_place& place, std::uint64_t changes) {
  const std::string text = hex64(changes);
  const auto recorded = storage::read_small_file(place.files, erasure_record(place), text.size());
  return recorded && std::ranges::equal(*recorded, std::as_bytes(std::span(text)));
}

/// A record that a crash loses or tears only causes another erasure.
storage::result<void> record_erasure(const snapshot_place& place, std::uint64_t changes) {
  const auto file = place.files.open(erasure_record(place), storage::file_system::mode::truncate);
  if (!file) return file.error();
  const std::string text = hex64(changes);
  return (*file)->write(0, std::as_bytes(std::span(text)));
}

storage::result<void> prepare_erasure(const snapshot_place& place, log_index through, std::uint64_t needed_bytes) {
  const auto removed = storage::remove_snapshots_below(place.files, place.directory, place.group, through);
  if (!removed) return removed.error();
  const auto free = place.files.free_bytes(place.directory);
  if (!free) return free.error();
  if (*free < needed_bytes)
    return storage::error(storage::error_code::no_space, place.directory,
                          std::format("rewriting the log needs {} free bytes", needed_bytes));
  return place.files.sync_directory(place.directory);
}

} // namespace

void keyspace_eraser::maintain() {
  const applier* const list = stores_.find(kv::catalog_keyspace);
  if (list == nullptr || running_ || turn_.tasks.cancelled()) return;
  if (list->store().current() == seen_ || turn_.loop.now() < next_look_) return;
  seen_ = list->store().current();
  next_look_ = turn_.loop.now() + erasure_delay;
  const std::uint64_t changes = catalog(&list->store()).vanished_changes();
  if (changes == erased_) return;
  running_ = true;
  turn_.tasks.spawn(run(changes));
}

coro::task<void> keyspace_eraser::run(std::uint64_t changes) {
  const storage::result<void> done = co_await erase(changes);
  running_ = false;
  if (done) {
    erased_ = changes;
    co_return;
  }
  turn_.observer.snapshot_failed(
      std::format("the values of a deleted keyspace may still be on the disk: {}", done.error().message()));
  seen_ = {};
  next_look_ = std::max(next_look_, turn_.loop.now() + erasure_retry);
}

coro::task<storage::result<void>> keyspace_eraser::erase(std::uint64_t changes) {
  auto look = [place = folder_.place, changes] { return was_erased(place, changes); };
  const bool is_done = co_await folder_.on_worker(std::move(look));
  if (is_done) co_return storage::result<void>();

  co_await turn_.loop.timers().sleep_for(erasure_delay);
  const log_index through = stores_.reached();
  co_await turn_.loop.timers().sleep_for(erasure_delay);
  co_await drop_from_log(through);

  auto prepare = [place = folder_.place, through, bytes = wal_.erasure_bytes()] {
    return prepare_erasure(place, through, bytes);
  };
  const storage::result<void> prepared = co_await folder_.on_worker(std::move(prepare));
  if (!prepared) co_return prepared;
  const std::uint64_t pass = wal_.erase_dropped();
  while (!wal_.has_erased(pass)) co_await turn_.loop.timers().sleep_for(erasure_poll);

  auto record = [place = folder_.place, changes] { return record_erasure(place, changes); };
  const storage::result<void> recorded = co_await folder_.on_worker(std::move(record));
  co_return recorded;
}

coro::task<void> keyspace_eraser::drop_from_log(log_index through) {
  const coro::time_point begun = turn_.loop.now();
  while (!wal_.has_dropped(folder_.place.group, through)) {
    taker_.drop_through(through);
    co_await turn_.loop.timers().sleep_for(erasure_poll);
  }
  next_look_ = turn_.loop.now() + storage::erasure_schedule::pause_after(turn_.loop.now() - begun);
}

} // namespace quorumd::node
