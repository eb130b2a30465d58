#include "daemon/node/keyspace/upkeep/history_limits.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace quorumd::node {
namespace {
constexpr std::size_t freed_max = 512; // changes in one turn
constexpr std::size_t slice = 16;      // changes between two looks at the clock: a value may be large
constexpr auto retention = std::chrono::seconds(2);
constexpr std::uint64_t retained_bytes_max = std::uint64_t{16} << 20;
} // namespace

void history_limits::note_age() {
  const kv::store& store = state_.store();
  if (!store.settings()) return;
  ages_.note(loop_.now(), store.current(), std::chrono::milliseconds(store.settings()->keep_for_ms));
}

void history_limits::compact() {
  const kv::store& store = state_.store();
  const bool counts_always = count_every_ == coro::duration::zero();
  auto due = store.due_compaction(counts_always, memory_->history_bytes_max());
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
  const std::optional<revision> by_limits = due;
  if (due) due = spare_deleted(*due);
  is_sparing_ = due != by_limits;
  if (!due || *due <= store.compacted() || (proposed_ && *proposed_ >= *due)) return;
  if (log_.propose(kv::command(kv::compact{.revision = *due, .automatic = true}))) proposed_ = *due;
}

/// The history before a mass deletion stays too, because its exact time is rarely known. That history goes first when
/// space is short.
revision history_limits::spare_deleted(revision due) const {
  const kv::store& store = state_.store();
  const auto now_s = static_cast<kv::unix_seconds>(loop_.timers().the_clock().calendar_ms() / 1000);
  const kv::time_span* const deletion =
      store.times().mass_deletion(now_s - grace_.length_s, now_s + grace_.length_s, store.compacted());
  if (grace_.length_s == 0 || deletion == nullptr || memory_->stored_bytes() > grace_.stores_bytes_max) return due;
  const std::uint64_t quota = store.settings()->quota_bytes;
  const bool has_space = (quota == 0 || store.stored_bytes() < kv::nearly_used_until(quota)) &&
                         memory_->free_bytes() > memory_->stored_bytes() / 3;
  if (has_space)
    return std::min(
        due, store.times().before(deletion->from_s - grace_.length_s, deletion->first.prev()).value_or(revision()));
  const revision last_whole = deletion->mass_deletion.prev();
  return store.compacted() < last_whole && store.stored_bytes() < kv::nearly_used_from(quota) && !memory_->is_full()
             ? std::min(due, last_whole)
             : due;
}

void history_limits::retain_recent(coro::time_point now, bool has_watchers) {
  kv::store& store = state_.store();
  if (has_watchers) watched_until_ = now + retention;
  if (now >= watched_until_) {
    sampled_ = {};
    store.retain_history({}, 0);
  } else if (!sampled_ || now >= sample_at_) {
    sample_at_ = now + retention;
    store.retain_history(std::exchange(sampled_, store.current()),
                         std::min(retained_bytes_max, memory_->history_bytes_max()));
  }
}

bool history_limits::free_some(coro::duration at_most) {
  if (!state_.store().compact_step(0)) return false;
  const coro::time_point until = loop_.now() + at_most;
  for (std::size_t freed = 0; freed < freed_max; freed += slice) {
    if (!state_.store().compact_step(slice)) return false;
    loop_.worked(slice);
    if (loop_.now() >= until) break;
  }
  return true;
}

} // namespace quorumd::node
