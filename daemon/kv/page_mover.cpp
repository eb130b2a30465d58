#include "daemon/kv/page_mover.hpp"

#include "daemon/kv/store.hpp"

#include <utility>

namespace quorumd::kv {
namespace {

/// A record moves together with the pointers in all its changes, which no slice can divide. One with a longer history
/// stays, and holds its page until a later pass.
constexpr std::size_t moved_history_max = 64;
/// The search for a change costs about so many visits.
constexpr std::size_t change_visits = 8;

} // namespace

page_mover::page_mover(store& s, page_heap::pass p)
    : store_(s)
    , pass_(std::move(p))
    , bases_(s.pages()) {}

bool page_mover::step(std::size_t visits_max) {
  visits_left_ = visits_max;
  while (visits_left_ != 0 && free_oldest_original()) spend(1);
  if (!has_walked_) walk();
  return visits_left_ != visits_max;
}

void page_mover::walk() {
  key_tree& tree = store_.tree_;
  key_tree::iterator at = tree.lower_bound(key_);
  if (at != tree.end() && at->key() != key_) after_ = {};
  for (; at != tree.end(); ++at, after_ = {}) {
    at.prefetch_ahead();
    if (!move_versions(*at)) {
      key_ = at->key();
      return;
    }
    at = tree.leave_closed_page(at);
    if (at->size() <= moved_history_max && page_heap::must_move(&*at, at->memory_bytes())) move_record(at);
  }
  has_walked_ = true;
}

bool page_mover::move_versions(record& r) {
  for (std::size_t i = after_ ? r.up_to(after_) : 0; i != r.size(); ++i) {
    if (visits_left_ == 0) return false;
    spend(1);
    after_ = r[i].mod;
    move_version(r, i);
  }
  return true;
}

/// A base does not know its users. So each of them moves when the walk meets it, and the base ends with the last one.
void page_mover::move_version(record& r, std::size_t i) {
  const version& v = r[i];
  const bool moves_base = page_heap::must_move(&v.base(), v.base().memory_bytes());
  if (!moves_base && !(v.is_packed() && page_heap::must_move(&v, v.memory_bytes()))) return;
  version::owner copy = moves_base ? bases_.copy(r.key(), v)
                                   : version::make(store_.pages(), v.parts(v.delta()), v.hash(r.key()), v.base());
  spend(1 + (moves_base ? v.base().size() : v.delta().size()) / 1024);
  store_.meter_.add(*copy);
  if (i + 1 == r.size()) {
    store_.meter_.begin_life(*copy);
    store_.meter_.end_life(v);
  }
  retire(nullptr, r.replace(store_.pages(), i, std::move(copy)));
}

void page_mover::move_record(key_tree::iterator at) {
  record& from = *at;
  record& to = *record::make(store_.pages(), from.key()).release();
  spend(1 + from.key().size() / 1024 + from.size() * change_visits);
  for (std::size_t i = 0; i != from.size(); ++i) store_.changes_.replace(from, from[i], to);
  to.take_versions(from);
  store_.index_.replace(from, to);
  store_.tree_.replace(at, to);
  store_.copies_.replace(to);
  if (const lease_id lease = to.newest().lease()) store_.leases_.replace(lease, from, to);
  retire(record::owner(&from), nullptr);
}

void page_mover::retire(record::owner key, version::owner value) {
  originals_.push_back({store_.paused_readings_, std::move(key), std::move(value)});
  (void)free_oldest_original();
}

bool page_mover::free_oldest_original() {
  if (originals_.empty()) return false;
  const original& oldest = originals_.front();
  if (!store_.open_readings_.empty() && *store_.open_readings_.begin() <= oldest.last_reading) return false;
  if (oldest.value) store_.forget(*oldest.value);
  originals_.pop_front();
  return true;
}

} // namespace quorumd::kv
