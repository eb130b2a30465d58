#include "daemon/node/raft/snapshots/snapshot_taker.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {
constexpr auto stuck_limit = std::chrono::seconds(1);
} // namespace

/// No client waits for a snapshot. If every attempt fails, the log fills the volume, which stops the puts.
void snapshot_taker::guard_memory() {
  if (context_.machine.queues().outdated_snapshot() && blocks_) abandon();
  memory_budget& memory = context_.machine.queues().memory();
  if (!blocks_ || !memory.is_overdrawn() || blocks_->spared_bytes() < memory.spared() / wire::groups_max) return;
  abandon();
  if (std::exchange(lacked_memory_, true)) last_failure_ = snapshot_lacks_memory; // a backup waits for one more attempt
  context_.observer.snapshot_failed(snapshot_lacks_memory);
}

bool snapshot_taker::hurries() const {
  return lacked_memory_ || context_.machine.queues().memory().hurries_snapshots();
}

void snapshot_taker::applied() {
  guard_memory();
  if (taking_ || too_early() || !context_.admitted.corrupt().empty()) return;
  if (context_.machine.queues().reached() <= schedule_.last()) return;
  // At once while there is room, because the next entries may use it.
  const bool fits_now = found_no_room_ != 0 && context_.machine.queues().stored_bytes() < found_no_room_ / 2;
  if (fits_now || schedule_.is_due_by_entries()) due_.set();
}

void snapshot_taker::maintain() {
  guard_memory();
  schedule_.maintain();
  const bool full = !context_.outside.wal.accepting_puts();
  const bool stuck = context_.outside.wal.waits_for_room();
  if (!stuck || !waits_for_log_)
    stuck_since_.reset();
  else if (!stuck_since_)
    stuck_since_ = context_.loop.now(); // the log may get the reserve's segment at once
  else if (context_.loop.now() - *stuck_since_ >= stuck_limit) {
    hopeless_ = true;
    persisted_.set();
  }
  if (taking_) return;
  const bool released = kept_for_transfers_ && holders_.pinned({}).value_or(newest_.index) >= newest_.index;
  if ((full || released) && newest_.index && keep_from() > shortened_to_) shorten_log();
  if (stuck || too_early() || !context_.admitted.corrupt().empty()) return;
  // If none was taken since the start, the log may still hold entries that the recovered snapshot covers.
  const bool trails = !newest_.index && context_.core.first_index() <= schedule_.last();
  const bool worth = context_.machine.queues().reached() > schedule_.last() || (full && trails);
  // Entries count as logged once they are durable, which may be after the last one was applied.
  if (worth && (full || schedule_.is_due_by_bytes() || schedule_.is_due_by_entries())) due_.set();
}

bool snapshot_taker::is_urgent() const {
  if (!context_.outside.wal.accepting_puts() || hurries()) return true;
  return taking_ && schedule_.is_overdue();
}

/// The first entry that has to be kept. While the volume is full, no entry that the newest snapshot covers is kept.
log_index snapshot_taker::keep_from() const {
  const log_index after = newest_.index.next();
  if (!context_.outside.wal.accepting_puts()) return after;
  const group_id group = context_.group();
  const log_index by_entries = after - std::min(policy_.trailing_entries, newest_.index.value());
  const std::uint64_t since = context_.outside.wal.logged_since(group, newest_.index);
  log_index from =
      std::min(after, std::max({by_entries, context_.outside.wal.first_within(group, policy_.trailing_bytes + since),
                                unwanted_.next()}));
  const log_index floor = context_.outside.wal.first_within(group, schedule_.bytes_of(holders_.intervals())).prev();
  if (const std::optional<log_index> pinned = holders_.pinned(floor)) from = std::min(from, pinned->next());
  return from;
}

void snapshot_taker::shorten_log() {
  const log_index from = keep_from();
  context_.outside.wal.truncate_prefix(context_.group(), newest_, from);
  context_.core.compacted(newest_, from);
  shortened_to_ = from;
  kept_for_transfers_ = holders_.pinned({}).has_value();
}

void snapshot_taker::take_now() {
  if (taking_ || too_early() || !context_.machine.queues().reached() || !context_.admitted.corrupt().empty()) return;
  due_.set();
}

void snapshot_taker::drop_through(log_index index) {
  unwanted_ = index;
  if (taking_ || !context_.admitted.corrupt().empty() || context_.outside.wal.waits_for_room()) return;
  if (newest_.index < index)
    take_now();
  else if (keep_from() > shortened_to_)
    shorten_log();
}

/// The snapshot in progress ends without a word. If it was due, it stays due.
void snapshot_taker::abandon() {
  forgotten_ = true;
  blocks_.reset();
  ready_.set();
}

void snapshot_taker::forget(log_index installed) {
  abandon();
  schedule_.restart_at(installed);
  newest_ = {};
  if (waits_for_log_) persisted_.set();
}

void snapshot_taker::give_up(std::string why) {
  if (!taking_) return;
  given_up_ = std::move(why);
  ready_.set();
  blocks_.reset();
  if (waits_for_log_) persisted_.set();
}

coro::task<void> snapshot_taker::run() {
  schedule_.restart_at(schedule_.last()); // the tenants exist by now
  for (;;) {
    co_await due_.wait();
    due_.consume(); // it may have been set twice
    if (!context_.admitted.corrupt().empty() || context_.state.is_loading()) continue;
    taking_ = true;
    forgotten_ = hopeless_ = false;
    given_up_.clear();
    auto taken = co_await take();
    taking_ = false;
    if (forgotten_) continue;
    if (!taken) {
      failed(taken.error());
      continue;
    }
    schedule_.restart_at(mark_.index);
    newest_ = mark_;
    found_no_room_ = 0;
    lacked_memory_ = false;
    last_failure_.clear();
    if (given_up_.empty()) shorten_log(); // otherwise the state turned out to be corrupt meanwhile
    if (!context_.outside.wal.accepting_puts()) not_before_ = context_.loop.now() + policy_.retry_after;
    context_.observer.snapshot_taken(mark_.index, taken->bytes);
    holders_.renewed();
    auto remove = [place = context_.outside.snapshots, keep = mark_.index] {
      return storage::remove_snapshots_below(place.files, place.directory, place.group, keep);
    };
    auto removed = co_await context_.on_worker(std::move(remove));
    if (!removed) context_.observer.snapshot_failed("an old snapshot stays: " + removed.error().message());
    applied(); // the next one may be due already
  }
}

coro::task<storage::result<storage::snapshot_file>> snapshot_taker::take() {
  const log_index at = context_.machine.queues().reached();
  mark_ = {.index = at, .term = context_.core.term_at(at), .members = context_.core.members_at(at)};
  blocks_.emplace(context_.machine.queues(), ready_);

  const storage::snapshot_info info{.cluster = context_.outside.snapshots.cluster,
                                    .group = context_.group(),
                                    .mark = mark_,
                                    .created_unix_ms = context_.loop.timers().the_clock().calendar_ms()};
  auto create = [place = context_.outside.snapshots, info] {
    return storage::snapshot_writer::create(place.files, place.directory, info);
  };
  auto writer = co_await context_.on_worker(std::move(create));
  if (!writer) {
    blocks_.reset();
    co_return writer.error();
  }
  auto written = co_await write_blocks(**writer);
  blocks_.reset();
  while (written && !forgotten_ && !hopeless_ && given_up_.empty() && context_.core.persisted_index() < mark_.index) {
    waits_for_log_ = true;
    co_await persisted_.wait();
    waits_for_log_ = false;
  }
  const bool publish = written && !forgotten_ && given_up_.empty() && context_.core.persisted_index() >= mark_.index;
  const storage::error why_not =
      given_up_.empty() ? storage::error(storage::error_code::no_space, context_.outside.snapshots.directory,
                                         "given up: the log needs its disk space")
                        : storage::error(storage::error_code::corrupt, context_.outside.snapshots.directory,
                                         "given up: " + given_up_);
  // The worker publishes or removes the file.
  auto finish = [w = std::move(*writer), publish, why_not]() mutable -> storage::result<storage::snapshot_file> {
    if (publish) return w->finish();
    w.reset();
    return why_not;
  };
  auto finished = co_await context_.on_worker(std::move(finish));
  if (!written) co_return written.error();
  co_return finished;
}

coro::task<storage::result<void>> snapshot_taker::write_blocks(storage::snapshot_writer& writer) {
  while (blocks_ && !blocks_->done()) {
    if (blocks_->waits()) {
      co_await ready_.wait();
      continue;
    }
    const coro::time_point slice_begun = context_.loop.now();
    blocks_->next(block_, policy_.slice_bytes);
    context_.stages.metrics().snapshot_slice.record(context_.loop.now() - slice_begun);
    context_.loop.worked(blocks_->visits());
    if (block_.bytes().empty()) { // all visited keys are newer than the snapshot
      co_await context_.loop.yield();
      continue;
    }
    if (hurries()) writer.hurry();
    auto append = [&writer, block = block_.bytes()] { return writer.append(block); };
    const coro::time_point begun = context_.loop.now();
    auto appended = co_await context_.on_worker(std::move(append));
    if (!appended) co_return appended.error();
    co_await pace_.after_piece(block_.bytes().size(), context_.loop.now() - begun);
  }
  co_return storage::result<void>();
}

/// Whether the keys or the members are unknown yet, or the last one failed a moment ago. If the state has shrunk to
/// half since, there may be room now.
bool snapshot_taker::too_early() const {
  if (context_.state.is_loading()) return true;
  // A node that joined knows the members only from that index on.
  if (context_.machine.queues().reached() < context_.options.raft.joined_at) return true;
  return context_.loop.now() < not_before_ && context_.machine.queues().stored_bytes() >= found_no_room_ / 2;
}

void snapshot_taker::failed(const storage::error& e) {
  not_before_ = context_.loop.now() + policy_.retry_after;
  found_no_room_ = e.code == storage::error_code::no_space ? context_.machine.queues().stored_bytes() : 0;
  last_failure_ = e.message();
  context_.observer.snapshot_failed(last_failure_);
  if (e.code == storage::error_code::no_space) context_.outside.wal.report_no_space(e);
}

} // namespace quorumd::node
