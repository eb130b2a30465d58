#include "daemon/node/keyspace/upkeep/history_limits.hpp"

#include "daemon/kv/history.hpp"
#include "daemon/node/state/store_quota.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace quorumd::node {
namespace {
constexpr std::size_t freed_max = 512;      // changes in one turn
constexpr std::size_t compaction_step = 16; // changes between two looks at the clock: a value may be large
constexpr std::size_t moving_step = 128;    // keys and versions, likewise. Most of them stay
constexpr auto urgent_freeing = std::chrono::milliseconds(2); // as long as a turn applies entries
// In sixteenths of the quota and of the memory.
constexpr std::uint64_t usual_grace_share = 12;
constexpr std::uint64_t fresh_grace_share = 15;
constexpr kv::unix_seconds fresh_s = 600;
constexpr auto retention = std::chrono::seconds(2);
constexpr std::uint64_t retained_bytes_max = std::uint64_t{16} << 20;

/// Whether all history together takes at most a sixteenth of the capacity. Then it is not why a heap is full.
bool is_history_slight(const memory_budget& memory) {
  const std::uint64_t free_bytes = memory.free_bytes();
  const std::uint64_t history_bytes = memory.free_bytes_without_history() - free_bytes;
  return free_bytes != 0 && history_bytes <= memory.stored_bytes() / 16 + free_bytes / 16;
}
} // namespace

void history_limits::note_age() {
  const kv::store& store = state_.store();
  if (!store.settings()) return;
  ages_.note(loop_.now(), store.current(), std::chrono::milliseconds(store.settings()->keep_for_ms));
}

void history_limits::compact() {
  const kv::store& store = state_.store();
  const bool counts_always = count_every_ == coro::duration::zero();
  auto due = store.due_compaction(counts_always,
                                  std::min(memory_->history_bytes_max(store), quota_use_of(store).history_bytes_max()));
  if (!counts_always && store.settings() && loop_.now() >= count_at_) {
    count_at_ = loop_.now() + count_every_;
    const std::uint64_t keep = store.settings()->keep_revisions;
    if (keep != 0 && store.current() - due.value_or(store.compacted()) > keep) due = store.current() - keep;
  }
  if (store.settings() && store.settings()->keep_for_ms != 0) {
    const auto then = loop_.now() - std::chrono::milliseconds(store.settings()->keep_for_ms);
    const auto aged = ages_.at(then);
    if (aged && *aged > std::max(store.compacted(), due.value_or(revision()))) due = aged;
  }
  spared_ = {};
  if (due && !store.is_outline()) due = spare_deleted(*due);
  if (!due || *due <= store.compacted() || (proposed_ && *proposed_ >= *due)) return;
  if (log_.propose(kv::command(kv::compact{.revision = *due, .automatic = true}))) proposed_ = *due;
}

bool history_limits::blocks_puts() const {
  return must_wait_for_quota(state_.store(), 0) || memory_->must_wait(0);
}

std::uint64_t history_limits::history_within(std::uint64_t sixteenths) const {
  const kv::quota_use use = quota_use_of(state_.store());
  const bool ignores_heap = is_history_slight(*memory_); // so that a burst of clients costs nobody an undo
  if (use.without_history().is_full() || (memory_->is_full() && !ignores_heap)) return 0;
  const auto within = [&](std::uint64_t limit_bytes, std::uint64_t used_bytes, std::uint64_t history_bytes) {
    const std::uint64_t share = limit_bytes / 16 * sixteenths;
    return share - std::min(share, used_bytes - std::min(used_bytes, history_bytes));
  };
  const std::uint64_t all_bytes = memory_->stored_bytes();
  const std::uint64_t room_bytes =
      std::min(ignores_heap ? memory_->free_bytes() : memory_->room_bytes(), UINT64_MAX - all_bytes);
  const std::uint64_t in_memory =
      within(std::min(all_bytes + room_bytes, grace_.stores_bytes_max), all_bytes,
             kv::less_saved(use.history_bytes, memory_->counted(state_.store().savings()).history_bytes));
  return std::min({use.history_bytes_max(),
                   within(use.quota_bytes == 0 ? UINT64_MAX : use.quota_bytes, use.stored_bytes, use.history_bytes),
                   within(grace_.volume_bytes_max, memory_->plain_bytes(), use.history_bytes),
                   memory_->plain_history_bytes(state_.store(), in_memory)});
}

/// A mass deletion without a time counts from the moment when this leader first meets it.
std::optional<kv::time_span> history_limits::oldest_in_grace(revision after, kv::unix_seconds now_s) {
  const kv::revision_times& times = state_.store().times();
  const kv::time_span* const dated = times.mass_deletion(now_s - grace_.length_s, now_s + grace_.length_s, after);
  std::optional<kv::time_span> oldest = dated != nullptr ? std::optional(*dated) : std::nullopt;
  first_seen_.erase(first_seen_.begin(), first_seen_.upper_bound(state_.store().compacted()));
  for (const kv::time_span& s : times.all()) {
    if (s.from_s != 0 || s.mass_deletion <= after) continue;
    const kv::unix_seconds seen_s = first_seen_.try_emplace(s.mass_deletion, now_s).first->second;
    if (std::max(seen_s, now_s) - std::min(seen_s, now_s) <= grace_.length_s && (!oldest || s.first < oldest->first))
      oldest = {s.first, seen_s, seen_s, s.mass_deletion};
  }
  return oldest;
}

/// The history before a mass deletion stays too, because its exact time is rarely known. When space is short, that
/// history goes first, and then as many deletions as do not fit.
revision history_limits::spare_deleted(revision due) {
  if (grace_.length_s == 0) return due;
  const kv::store& store = state_.store();
  const auto now_s = static_cast<kv::unix_seconds>(loop_.timers().the_clock().calendar_ms() / 1000);
  const revision least = kv::history(store).compaction_to(history_within(fresh_grace_share));
  auto deletion = oldest_in_grace(least, now_s);
  if (!deletion) return due;
  revision kept = deletion->mass_deletion.prev();
  if (store.history_bytes() < history_within(usual_grace_share)) {
    kept = store.times().before(deletion->from_s - grace_.length_s, deletion->first.prev()).value_or(revision());
  } else if (kept == store.compacted() && deletion->until_s + fresh_s < now_s) {
    deletion = oldest_in_grace(deletion->mass_deletion, now_s);
    if (!deletion) return due;
    kept = deletion->mass_deletion.prev();
  }
  if (kept < due) spared_ = deletion->mass_deletion;
  return std::min(due, kept);
}

void history_limits::retain_recent(coro::time_point now, bool has_watchers) {
  kv::store& store = state_.store();
  if (has_watchers) watched_until_ = now + retention;
  if (now >= watched_until_ || memory_->heap().is_short()) {
    sampled_ = {};
    store.retain_history({}, 0);
  } else if (!sampled_ || now >= sample_at_) {
    sample_at_ = now + retention;
    store.retain_history(std::exchange(sampled_, store.current()),
                         std::clamp(memory_->history_bytes_max(), kv::history_bytes_least, retained_bytes_max));
  }
}

bool history_limits::free_some(coro::duration at_most) {
  kv::store& store = state_.store();
  // Keys that the compacted revision deleted are history too, but no compaction can reach them before the next write.
  const std::uint64_t deleted_bytes = store.the_compactor().deleted_bytes();
  if (deleted_bytes > kv::history_bytes_least && deleted_bytes > memory_->history_bytes_max())
    store.the_compactor().forget_oldest_revision();
  const auto has_work = [&store] { return store.compact_step(0) || (store.is_moving() && !store.busy()); };
  if (!has_work()) return false;
  const bool is_urgent = memory_->heap().is_short();
  const coro::time_point until = loop_.now() + (is_urgent ? urgent_freeing : at_most);
  for (std::size_t freed = 0; is_urgent || freed < freed_max; freed += compaction_step) {
    if (!store.compact_step(compaction_step) && !store.move_step(moving_step)) break;
    loop_.worked(compaction_step);
    if (loop_.now() >= until) break;
  }
  return has_work();
}

} // namespace quorumd::node
