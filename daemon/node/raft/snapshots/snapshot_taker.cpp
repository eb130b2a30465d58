#include "daemon/node/raft/snapshots/snapshot_taker.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {
constexpr auto stuck_limit = std::chrono::seconds(1);
constexpr auto freeing_time = std::chrono::milliseconds(50); // from a snapshot until the log has freed its segments
constexpr auto quick_retry = std::chrono::milliseconds(250);
constexpr auto followers_time = std::chrono::milliseconds(500); // to fetch the entries before a snapshot
} // namespace

/// A snapshot begins again so that a large keyspace that was deleted leaves the memory, but only once. After that, the
/// rest of the snapshot counts as old versions, which the memory limit bounds.
void snapshot_taker::follow_deletions() {
  if (!stores_.outdated_snapshot() || !blocks_) return;
  if (std::exchange(restarted_, true))
    count_deleted(memory_bytes_ - std::min(memory_bytes_, encoded_bytes_));
  else
    abandon();
}

void snapshot_taker::count_deleted(std::uint64_t bytes) {
  memory_.spared() += bytes - std::exchange(deleted_bytes_, bytes);
}

bool snapshot_taker::hurries() const {
  return deleted_bytes_ != 0 || memory_.hurries_snapshots() || wal_.delays_puts() || schedule_.is_short_of_space();
}

/// A file is smaller than its stores' full size, unless it repeats long keys for many versions, or has many users.
/// Their memory is no bound: each block repeats the bases of its packed values, so a file may save nothing by packing.
std::uint64_t snapshot_taker::expected_bytes() const {
  return std::max(stores_.stored_bytes(), is_writing_ ? stored_bytes_ : 0) + excess_bytes_;
}

/// The log may wait while this holds, so each case must end without it.
bool snapshot_taker::would_free_log() const {
  if (!turn_.admitted.corrupt().empty() || !has_whole_state()) return false;
  const bool replays = core_.commit() > applied_ && turn_.loop.now() - applied_at_ < stuck_limit;
  return replays || schedule_.would_free_segment();
}

storage::log_relief snapshot_taker::relief() const {
  if (taking_) return storage::log_relief::soon;
  if (!would_free_log()) return storage::log_relief::none;
  const bool pauses = too_early() && not_before_ - turn_.loop.now() > quick_retry;
  return pauses ? storage::log_relief::if_snapshot_fits : storage::log_relief::soon;
}

bool snapshot_taker::is_due_by_space() const {
  return schedule_.is_due_by_space() && turn_.loop.now() >= taken_at_ + freeing_time && !holders_.receiving();
}

void snapshot_taker::claim_space() {
  storage::space_claim c = holders_.receiving().value_or(storage::space_claim{.relief = relief()});
  c.snapshot_bytes += is_writing_ || !c.is_writing ? std::max(expected_bytes(), written_bytes_) : 0;
  c.is_follower = !soft_.leads();
  c.written_bytes += written_bytes_;
  c.interval_bytes = schedule_.long_interval_bytes();
  c.is_writing |= is_writing_;
  wal_.claim_space(core_.group(), c);
}

/// The log may still hold entries that the recovered snapshot covers. They can go even if no new snapshot fits.
void snapshot_taker::adopt_recovered() {
  const log_index at = schedule_.last();
  if (newest_.index || state_.is_loading() || core_.first_index() > at) return;
  newest_ = mark_at(at);
}

snapshot_mark snapshot_taker::mark_at(log_index index) const {
  return {.index = index, .term = core_.term_at(index), .members = core_.members_at(index)};
}

void snapshot_taker::lower_peak() {
  const replay_peak::remedy needed = peak_.check(stores_.memory_bytes());
  if (needed == replay_peak::remedy::snapshot) take_now();
  if (needed != replay_peak::remedy::drop_trailing || taking_ || turn_.loop.now() < taken_at_ + followers_time) return;
  // An archiver may keep the entries as long as no follower would replay them.
  const auto is_behind = [this](const raft::peer_progress& p) {
    return p.id != core_.self() && p.match < newest_.index;
  };
  if (soft_.leads() && std::ranges::any_of(core_.progress(), is_behind)) unpinned_ = newest_.index;
  drop_through(newest_.index);
  if (shortened_to_ > newest_.index) peak_.trailing_dropped();
}

void snapshot_taker::applied() {
  follow_deletions();
  peak_.follow(stores_.memory_bytes());
  // On a small volume, the state could outgrow its claim before the next maintain().
  if (std::cmp_less(wal_.budget().headroom_bytes / 2, expected_bytes())) claim_space();
  if (taking_ || too_early() || !turn_.admitted.corrupt().empty()) return;
  if (stores_.reached() <= schedule_.last()) return;
  // At once while there is room, because the next entries may use it.
  const bool fits_now = found_no_room_ != 0 && stores_.stored_bytes() < found_no_room_ / 2;
  if (fits_now || is_due_by_space() || (schedule_.is_due_by_entries() && turn_.loop.now() >= rests_until_)) due_.set();
}

void snapshot_taker::maintain() {
  follow_deletions();
  if (const log_index now = stores_.reached(); std::exchange(applied_, now) != now) applied_at_ = turn_.loop.now();
  claim_space();
  check_excess();
  lower_peak();
  const bool full = !wal_.accepting_puts();
  if (taking_) return;
  const bool released = kept_for_transfers_ && holders_.pinned({}).value_or(newest_.index) >= newest_.index;
  const bool is_exhausted = wal_.budget().is_exhausted;
  if (is_exhausted && turn_.admitted.corrupt().empty()) adopt_recovered();
  if ((is_exhausted || released) && newest_.index && keep_from() > shortened_to_) shorten_log();
  if (too_early() || !turn_.admitted.corrupt().empty()) return;
  if (stores_.reached() <= schedule_.last()) return;
  if (wal_.waits_for_room() && !schedule_.would_free_segment()) return;
  // Entries count as logged once they are durable, which may be after the last one was applied.
  const bool is_due = full || is_oversized_ || schedule_.is_due_by_bytes() || schedule_.is_due_by_entries();
  if (is_due_by_space() || (is_due && turn_.loop.now() >= rests_until_)) due_.set();
}

log_index snapshot_taker::needs_space_below() const {
  const storage::log_budget b = wal_.budget();
  return b.is_exhausted || b.headroom_bytes <= 0 ? schedule_.last() : log_index();
}

bool snapshot_taker::is_urgent() const {
  if (!wal_.accepting_puts() || hurries()) return true;
  return taking_ && schedule_.is_overdue();
}

/// The first entry that has to be kept. While the volume is full, no entry that the newest snapshot covers is kept.
log_index snapshot_taker::keep_from() const {
  const log_index after = newest_.index.next();
  if (wal_.budget().is_exhausted) return after;
  // On a small volume, transfers may have three quarters of the log's space, and trailing entries one.
  const std::uint64_t quarter = schedule_.log_space_bytes() / 4;
  const std::uint64_t trailing_bytes = std::min(policy_.trailing_bytes, quarter);
  const group_id group = core_.group();
  const log_index by_entries = after - std::min(policy_.trailing_entries, newest_.index.value());
  const std::uint64_t since = wal_.logged_since(group, newest_.index);
  log_index from =
      std::min(after, std::max({by_entries, wal_.first_within(group, trailing_bytes + since), unwanted_.next()}));
  const std::uint64_t pinned_bytes = std::min(schedule_.bytes_of(holders_.intervals()), 3 * quarter + since);
  const log_index floor = std::max(wal_.first_within(group, pinned_bytes).prev(), unpinned_);
  if (const std::optional<log_index> pinned = holders_.pinned(floor)) from = std::min(from, pinned->next());
  return from;
}

/// If the snapshot is ahead of the durable log, the log drops the entries that it has, and the others once they are
/// durable. The log records no mark beyond its own end.
void snapshot_taker::shorten_log() {
  QUORUMD_INVARIANT(newest_.index && newest_.index <= core_.commit(),
                    "the log drops only committed entries that a published snapshot covers");
  const log_index durable = core_.persisted_index();
  const log_index from = std::min(keep_from(), durable.next());
  is_ahead_ = durable < newest_.index;
  if (!is_ahead_ || from > core_.first_index())
    wal_.truncate_prefix(core_.group(), is_ahead_ ? mark_at(durable) : newest_, from);
  core_.compacted(newest_, from);
  shortened_to_ = from;
  kept_for_transfers_ = holders_.pinned({}).has_value();
}

void snapshot_taker::take_now() {
  if (taking_ || too_early() || !stores_.reached() || !turn_.admitted.corrupt().empty()) return;
  due_.set();
}

void snapshot_taker::drop_through(log_index index) {
  unwanted_ = std::max(unwanted_, index);
  if (taking_ || !turn_.admitted.corrupt().empty() || wal_.waits_for_room()) return;
  if (newest_.index < index)
    take_now();
  else if (keep_from() > shortened_to_)
    shorten_log();
}

/// The snapshot in progress ends without a word. If it was due, it stays due.
void snapshot_taker::abandon() {
  forgotten_ = true;
  end_blocks();
  ready_.set();
}

void snapshot_taker::forget(log_index installed) {
  abandon();
  schedule_.restart_at(installed);
  peak_.clear();
  newest_ = {};
  is_ahead_ = false;
  not_before_ = {};
}

void snapshot_taker::give_up(std::string why) {
  if (!taking_) return;
  given_up_ = std::move(why);
  ready_.set();
  end_blocks();
}

coro::task<void> snapshot_taker::run() {
  schedule_.restart_at(schedule_.last()); // the tenants exist by now
  peak_.follow(stores_.memory_bytes());
  claim_space();
  for (;;) {
    co_await due_.wait();
    due_.consume(); // it may have been set twice
    if (!turn_.admitted.corrupt().empty() || !has_whole_state()) continue;
    taking_ = true;
    forgotten_ = false;
    given_up_.clear();
    auto taken = co_await take();
    taking_ = false;
    if (!taken || forgotten_) {
      if (!forgotten_) failed(taken.error());
      end_writing();
      continue;
    }
    written_bytes_ = taken->bytes;
    excess_bytes_ = taken->bytes - std::min(taken->bytes, stored_bytes_);
    schedule_.restart_at(mark_.index, taken->bytes - std::min(taken->bytes, memory_bytes_));
    peak_.snapshot_taken();
    newest_ = mark_;
    is_ahead_ = false;
    found_no_room_ = 0;
    not_before_ = {};
    restarted_ = false;
    last_failure_.clear();
    if (given_up_.empty()) shorten_log(); // otherwise the state turned out to be corrupt meanwhile
    taken_at_ = turn_.loop.now();
    if (!wal_.accepting_puts()) rests_until_ = taken_at_ + policy_.retry_after;
    turn_.observer.snapshot_taken(mark_.index, taken->bytes);
    holders_.renewed();
    auto remove = [place = folder_.place, keep = mark_.index] {
      return storage::remove_snapshots_below(place.files, place.directory, place.group, keep);
    };
    auto removed = co_await folder_.on_worker(std::move(remove));
    if (!removed) turn_.observer.snapshot_failed(std::format("an old snapshot stays: {}", removed.error().message()));
    end_writing();
    applied(); // the next one may be due already
  }
}

void snapshot_taker::end_writing() {
  is_writing_ = false;
  written_bytes_ = encoded_bytes_ = 0;
  claim_space();
}

/// Frees the old versions, for which writes may wait.
void snapshot_taker::end_blocks() {
  blocks_.reset();
  count_deleted(0);
  turn_.wake.set();
}

coro::task<storage::result<storage::snapshot_file>> snapshot_taker::take() {
  mark_ = mark_at(stores_.reached());
  blocks_.emplace(stores_, ready_, kv::snapshot_scope::packed);
  stored_bytes_ = stores_.stored_bytes();
  memory_bytes_ = stores_.memory_bytes();
  peak_.snapshot_began(memory_bytes_);
  is_writing_ = true;
  claim_space();

  const storage::snapshot_info info{.cluster = folder_.place.cluster,
                                    .group = core_.group(),
                                    .mark = mark_,
                                    .created_unix_ms = turn_.loop.calendar_ms(),
                                    .uses_tls = policy_.uses_tls,
                                    .is_packed = true,
                                    .plain_bytes = stored_bytes_};
  auto create = [place = folder_.place, info] {
    return storage::snapshot_writer::create(place.files, place.directory, info);
  };
  auto writer = co_await folder_.on_worker(std::move(create));
  if (!writer) {
    end_blocks();
    co_return writer.error();
  }
  auto written = co_await write_blocks(**writer);
  end_blocks();
  const bool publish = written && !forgotten_ && given_up_.empty();
  const storage::error why_not(storage::error_code::corrupt, folder_.place.directory,
                               std::format("given up: {}", given_up_));
  // The worker publishes or removes the file.
  auto finish = [w = std::move(*writer), publish, why_not]() mutable -> storage::result<storage::snapshot_file> {
    if (publish) return w->finish();
    w.reset();
    return why_not;
  };
  auto finished = co_await folder_.on_worker(std::move(finish));
  if (!written) co_return written.error();
  co_return finished;
}

coro::task<storage::result<void>> snapshot_taker::write_blocks(storage::snapshot_writer& writer) {
  while (blocks_ && !blocks_->done()) {
    if (blocks_->waits()) {
      co_await ready_.wait();
      continue;
    }
    const coro::time_point slice_begun = turn_.loop.now();
    blocks_->next(block_, policy_.slice_bytes);
    turn_.stages.metrics().snapshot_slice.record(turn_.loop.now() - slice_begun);
    turn_.loop.worked(blocks_->visits());
    if (block_.bytes().empty()) { // the cursor has visited keys, but yielded none
      co_await turn_.loop.yield();
      continue;
    }
    if (hurries()) {
      writer.hurry();
      turn_.wake.set(); // for the writes that wait for this progress
    }
    auto append = [&writer, block = block_.bytes()] { return writer.append(block); };
    const coro::time_point begun = turn_.loop.now();
    auto appended = co_await folder_.on_worker(std::move(append));
    if (!appended) co_return appended.error();

    written_bytes_ = writer.written_bytes();
    encoded_bytes_ += block_.size();
    if (deleted_bytes_ != 0) count_deleted(memory_bytes_ - std::min(memory_bytes_, encoded_bytes_));
    claim_space();
    co_await pace_.after_piece(writer.last_block_bytes(), turn_.loop.now() - begun);
  }
  co_return storage::result<void>();
}

/// A node that joined knows the members only from that index on. A log that begins after the state has a new snapshot.
bool snapshot_taker::has_whole_state() const {
  const log_index reached = stores_.reached();
  return !state_.is_loading() && reached >= joined_at_ && reached.next() >= core_.first_index();
}

/// Whether the keys or the members are unknown yet, or the last one failed a moment ago. There may be room sooner: if
/// the state has shrunk to half, or if another program has returned its space, which the log would take otherwise.
bool snapshot_taker::too_early() const {
  if (!has_whole_state()) return true;
  const coro::time_point now = turn_.loop.now();
  if (now >= not_before_) return false;
  if (found_no_room_ == 0) return true;
  const bool has_shrunk = stores_.stored_bytes() < found_no_room_ / 2;
  return !has_shrunk && (now < failed_at_ + quick_retry || !wal_.accepting_puts());
}

void snapshot_taker::failed(const storage::error& e) {
  // The log releases all that it can now, and waits for one more attempt. Otherwise a follower's log would take that.
  const bool is_first = e.code == storage::error_code::no_space && found_no_room_ == 0;
  failed_at_ = turn_.loop.now();
  not_before_ = failed_at_ + (is_first ? coro::duration(quick_retry) : policy_.retry_after);
  found_no_room_ = e.code == storage::error_code::no_space ? stores_.stored_bytes() + 1 : 0;
  last_failure_ = e.message();
  turn_.observer.snapshot_failed(last_failure_);
  if (e.code != storage::error_code::no_space) return;
  // If the estimate was too low, the volume must not seem to have room for the next attempt.
  excess_bytes_ = std::max(excess_bytes_, written_bytes_ - std::min(written_bytes_, stored_bytes_));
  wal_.report_no_space(e);
}

/// The stores' figures do not show a file's excess, so history would not yield to it otherwise. The log runs out of
/// headroom some seconds before it refuses puts.
void snapshot_taker::check_excess() {
  const storage::log_budget b = wal_.budget();
  const bool is_stuck =
      found_no_room_ != 0 || !wal_.accepting_puts() || (b.headroom_bytes <= 0 && relief() != storage::log_relief::soon);
  // Another program may have taken the space for a moment, which must not cost an ordinary store its history.
  const bool is_cause =
      excess_bytes_ > stored_bytes_ || memory_.plain_bytes() + excess_bytes_ > memory_.volume_capacity() / 4 * 3;
  const bool is = is_stuck && is_cause && excess_bytes_ > b.segment_bytes / 2;
  if (std::exchange(is_oversized_, is) != is) memory_.count_oversized(is);
}

} // namespace quorumd::node
