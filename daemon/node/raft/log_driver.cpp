#include "daemon/node/raft/log_driver.hpp"

#include <algorithm>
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
    if (append == nullptr || std::find(witnesses.begin(), witnesses.end(), o.to) == witnesses.end()) continue;
    for (entry& e : append->entries)
      if (e.kind() == entry_kind::command) e = without_command(group, e);
  }
}

void log_driver::send(std::vector<raft::outgoing>& messages) {
  if (messages.empty()) return;
  withhold(context_.group(), messages, witnesses_);
  context_.outside.transport.send(context_.group(), messages);
}

void log_driver::persist(raft::ready& r) {
  if (!r.after_persist.empty()) held_back_.push_back({r.number, std::move(r.after_persist), context_.stages.turn()});
  storage::write w{.group = context_.group(),
                   .number = r.number,
                   .hard = r.hard,
                   .install = std::move(r.install),
                   .entries = std::move(r.entries),
                   .commit = r.commit};
  if (!timed_write_) timed_write_ = {r.number, context_.loop.now()};
  if (saving_ && !saving_->number) saving_ = {r.number, r.commit};
  context_.outside.wal.submit(std::move(w));
  r.entries = std::move(w.entries); // NOLINT(bugprone-use-after-move): the log leaves an empty vector for reuse
}

void log_driver::save_commit() {
  if (saving_) {
    saves_again_ = saving_->number && saving_->commit < context_.core.commit();
    return;
  }
  saving_ = commit_write{};
  context_.core.save_commit();
}

void log_driver::time_write() {
  if (!timed_write_) context_.core.save_commit();
}

void log_driver::restart_timers() {
  if (timed_write_) timed_write_->submitted = context_.loop.now() - last_write_;
  for (held_back& h : held_back_) h.taken.reset();
}

void log_driver::persisted(raft::write_number up_to) {
  context_.core.persisted(up_to);
  if (saving_ && saving_->number && saving_->number <= up_to) {
    saved_commit_ = saving_->commit;
    saving_.reset();
    if (std::exchange(saves_again_, false)) save_commit();
  }
  if (timed_write_ && timed_write_->number <= up_to) {
    last_write_ = context_.loop.now() - timed_write_->submitted;
    pace_.log_took(last_write_);
    timed_write_.reset();
    ++writes_timed_;
  }
  context_.stages.persisted(context_.core.persisted_index());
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
      r->held_us =
          static_cast<std::uint32_t>(std::min<std::int64_t>(context_.stages.held(*h.taken).count(), UINT32_MAX));
}

coro::task<void> log_driver::read(raft::load_request r) {
  auto entries = co_await context_.outside.wal.read(context_.group(), r.first, r.last, r.bytes_max);
  if (entries) {
    context_.core.loaded(r.ticket, std::move(*entries));
    context_.wake.set();
  } else if (entries.error().code == storage::error_code::compacted) {
    context_.core.loaded(r.ticket, {}); // a snapshot has replaced them
    context_.wake.set();
  } else if (entries.error().code != storage::error_code::stopped) {
    const bool corrupt = entries.error().code == storage::error_code::corrupt;
    context_.fatal.fatal(corrupt ? coro::fatal_cause::corruption : coro::fatal_cause::disk, entries.error().message());
  }
}

void log_driver::failed(const storage::error& e) {
  if (e.code == storage::error_code::corrupt)
    context_.fatal.fatal(coro::fatal_cause::corruption, e.message());
  else
    context_.fatal.fatal(coro::fatal_cause::disk, "the log cannot be written: " + e.message());
}

} // namespace quorumd::node
