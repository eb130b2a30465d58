#include "daemon/node/raft/log_driver.hpp"

#include <algorithm>
#include <format>
#include <iterator>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

entry without_command(group_id group, const entry& e) {
  return entry::make(group, e.term(), e.index(), entry_kind::withheld, {});
}

} // namespace

void withhold(group_id group, std::vector<raft::outgoing>& messages, const std::vector<node_id>& witnesses) {
  if (witnesses.empty()) return;
  for (raft::outgoing& o : messages) {
    auto* append = std::get_if<raft::append_request>(&o.message);
    if (append == nullptr || !std::ranges::contains(witnesses, o.to)) continue;
    for (entry& e : append->entries)
      if (e.kind() == entry_kind::command) e = without_command(group, e);
  }
}

// Gathered appends leave most of the leader's window free.
log_driver::log_driver(const turn_context& turn, coro::duration gather_max, raft::core& core,
                       wire::peer_sender& transport, storage::wal& wal, const std::vector<node_id>& witnesses,
                       snapshot_pace& pace)
    : turn_(turn)
    , core_(core)
    , transport_(transport)
    , wal_(wal)
    , witnesses_(witnesses)
    , pace_(pace)
    , spare_({.time = gather_max,
              .writes = core.settings().inflight_appends_max / 4,
              .bytes = core.settings().inflight_bytes_max / 16}) {
  gathered_.commit = core.commit();
}

void log_driver::send(std::vector<raft::outgoing>& messages) {
  if (messages.empty()) return;
  withhold(core_.group(), messages, witnesses_);
  transport_.send(core_.group(), messages);
}

/// Whether the write only continues the log with a leader's entries.
bool log_driver::only_appends(const raft::ready& r) const {
  return core_.soft().role == raft::role::follower && !r.hard && !r.install && !r.entries.empty() &&
         r.entries.front().index() == last_entry_.next();
}

void log_driver::persist(raft::ready& r) {
  bool gathers = false;
  if (only_appends(r)) {
    std::size_t bytes = 0;
    for (const entry& e : r.entries) bytes += e.encoded().size();
    gathers = spare_.gathers(r.entries.back().index(), bytes, turn_.stages.turn()) && !saving_;
  } else {
    flush();
    spare_.reset();
  }
  if (!r.after_persist.empty())
    held_back_.push_back(
        {r.number, std::move(r.after_persist), gathers ? std::nullopt : std::optional(turn_.stages.turn())});
  if (saving_ && !saving_->number) saving_ = {r.number, r.commit};
  if (!r.entries.empty()) last_entry_ = r.entries.back().index();
  gathered_.number = r.number;
  gathered_.hard = r.hard;
  gathered_.install = std::move(r.install);
  gathered_.commit = r.commit;
  if (gathered_.entries.empty())
    gathered_.entries.swap(r.entries);
  else
    std::ranges::move(r.entries, std::back_inserter(gathered_.entries));
  if (!gathers) flush();
}

void log_driver::end_turn() {
  spare_.committed(core_.commit(), turn_.stages.turn());
  if (spare_.due() <= turn_.stages.turn()) flush();
}

void log_driver::flush() {
  if (!gathered_.number) return;
  spare_.flushed();
  if (!timed_write_) timed_write_ = {gathered_.number, turn_.loop.now()};
  gathered_.group = core_.group();
  wal_.submit(std::move(gathered_));
  gathered_.number = {}; // NOLINT(bugprone-use-after-move): the log leaves an empty vector for reuse
  gathered_.entries.clear();
}

void log_driver::close() {
  flush();
  const log_index commit = std::min(core_.commit(), core_.persisted_index());
  if (commit <= gathered_.commit) return;
  wal_.submit({.group = core_.group(), .number = {}, .hard = {}, .install = {}, .entries = {}, .commit = commit});
}

void log_driver::save_commit() {
  if (saving_) {
    saves_again_ = saving_->number && saving_->commit < core_.commit();
    return;
  }
  saving_ = commit_write{};
  core_.save_commit();
}

void log_driver::time_write() {
  if (!timed_write_) core_.save_commit();
}

void log_driver::restart_timers() {
  if (timed_write_) timed_write_->submitted = turn_.loop.now() - last_write_;
  for (held_back& h : held_back_) h.taken.reset();
}

void log_driver::persisted(raft::write_number up_to) {
  const log_index before = core_.persisted_index();
  core_.persisted(up_to);
  if (const log_index now = core_.persisted_index(); now > before && now <= core_.commit()) spare_.was_not_needed();
  if (saving_ && saving_->number && saving_->number <= up_to) {
    saved_commit_ = saving_->commit;
    saving_.reset();
    if (std::exchange(saves_again_, false)) save_commit();
  }
  if (timed_write_ && timed_write_->number <= up_to) {
    last_write_ = turn_.loop.now() - timed_write_->submitted;
    pace_.log_took(last_write_);
    timed_write_.reset();
    ++writes_timed_;
  }
  turn_.stages.persisted(core_.persisted_index());
  while (!held_back_.empty() && held_back_.front().number <= up_to) {
    note_hold(held_back_.front());
    send(held_back_.front().messages);
    held_back_.pop_front();
  }
}

/// The leader subtracts this node's disk from the round trip.
void log_driver::note_hold(held_back& h) {
  if (!h.taken) return;
  for (raft::outgoing& m : h.messages)
    if (auto* r = std::get_if<raft::append_response>(&m.message))
      r->held_us = static_cast<std::uint32_t>(std::min<std::int64_t>(turn_.stages.held(*h.taken).count(), UINT32_MAX));
}

coro::task<void> log_driver::read(raft::load_request r) {
  auto entries = co_await wal_.read(core_.group(), r.first, r.last, r.bytes_max);
  if (entries) {
    core_.loaded(r.ticket, std::move(*entries));
    turn_.wake.set();
  } else if (entries.error().code == storage::error_code::compacted) {
    core_.loaded(r.ticket, {}); // a snapshot has replaced them
    turn_.wake.set();
  } else if (entries.error().code != storage::error_code::stopped) {
    const bool corrupt = entries.error().code == storage::error_code::corrupt;
    turn_.fatal.fatal(corrupt ? coro::fatal_cause::corruption : coro::fatal_cause::disk, entries.error().message());
  }
}

void log_driver::failed(const storage::error& e) {
  if (e.code == storage::error_code::corrupt)
    turn_.fatal.fatal(coro::fatal_cause::corruption, e.message());
  else
    turn_.fatal.fatal(coro::fatal_cause::disk, std::format("the log cannot be written: {}", e.message()));
}

} // namespace quorumd::node
