#include "daemon/kv/compactor.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/prefetch.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/kv/store.hpp"

#include <algorithm>

namespace quorumd::kv {

bool compactor::step(std::size_t changes_max) {
  const change_log& changes = store_.changes_;
  const auto& pins = store_.pinned_floors_;
  const revision floor = pins.empty() ? store_.retained() : std::min(store_.retained(), *pins.begin());
  if (!floor) return false;
  const revision kept = store_.history_from_ > floor ? floor.next() : floor; // the oldest revision whose changes stay
  for (;; --changes_max) {
    const bool is_oldest_due = !changes.empty() && changes.at(0) < kept;
    if (!is_oldest_due && (freed_ == changes.size() || changes.at(freed_) > floor)) return false;
    if (changes_max == 0) return true;
    prefetch_for_freeing(changes, freed_);
    if (is_oldest_due)
      free_oldest();
    else
      free_superseded();
  }
}

/// All earlier changes were freed, so the key's oldest version is the superseded one, or the change's own.
void compactor::free_superseded() {
  record& r = store_.changes_.of(freed_);
  if (const revision at = store_.changes_.at(freed_++); r[0].mod != at) {
    QUORUMD_INVARIANT(r.size() >= 2 && r[0].mod < at && r[1].mod == at, "a change follows what it superseded");
    for (snapshot_cursor* const c : store_.cursors_) c->spare_oldest(r);
    store_.forget(r[0]);
    r.pop_oldest();
  }
  if (r[0].tombstone()) deleted_bytes_ += r.key().size() + record_overhead;
}

void compactor::free_oldest() {
  if (freed_ == 0) free_superseded();
  record& r = store_.changes_.of(0);
  QUORUMD_INVARIANT(r[0].mod == store_.changes_.at(0), "a change that is forgotten made its key's oldest version");
  store_.changes_.pop_front();
  --freed_;
  if (!r[0].tombstone()) return;
  deleted_bytes_ -= r.key().size() + record_overhead;
  for (snapshot_cursor* const c : store_.cursors_) c->spare_oldest(r);
  if (r.size() == 1)
    store_.remove(r);
  else
    r.pop_oldest();
}

void compactor::forget_oldest_revision() {
  if (deleted_bytes_ != 0) store_.history_from_ = std::max(store_.history_from_, store_.changes_.at(0).next());
}

} // namespace quorumd::kv
