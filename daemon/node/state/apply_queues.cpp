#include "daemon/node/state/apply_queues.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::node {
namespace {

// Members report a further group at different moments. Under a light load, its first lasting mark after a start may be
// minutes away, so short-lived marks give them an index in common.
constexpr std::uint64_t brief_mark_interval = 32;
constexpr std::uint64_t brief_marks = 2;
constexpr std::size_t light_load_max = 16; // entries in a batch, and busy keyspaces
static_assert(applier::mark_interval % brief_mark_interval == 0);

kv::keyspace_id keyspace_of(const entry& e) {
  return e.kind() == entry_kind::command ? kv::keyspace_of(e.payload()) : kv::keyspace_id();
}

/// A tenant has ids of its own, because each keyspace counts its own revisions.
kv::timeline_id timeline_in(kv::keyspace_id tenant, kv::timeline_id of_group) {
  return kv::timeline_id(of_group ? kv::hash_of(std::array{of_group.value(), tenant.value()}) : 0);
}

/// The store learns that the entries up to the index were for other keyspaces.
void skip_to(applier& state, log_index index) {
  if (state.store().applied() < index) state.store().skip(index);
}

} // namespace

// --- keyspaces ---

void apply_queues::begin_sharing() {
  if (std::exchange(shared_, true)) return;
  root_.state->share_log(reached_);
  make_busy(root_);
}

void apply_queues::add(kv::keyspace_id id, applier& state, std::uint64_t index_offset, std::weak_ptr<void> holder) {
  begin_sharing();
  state.share_log(reached_);
  state.set_index_offset(index_offset);
  make_busy(others_[id] = {.state = &state, .id = id, .holder = std::move(holder)});
}

void apply_queues::remove(kv::keyspace_id id) {
  queue& q = others_.at(id);
  if (q.busy) std::erase(busy_, &q);
  idle_hash_ -= q.hash;
  stored_bytes_ -= q.stored_bytes;
  history_bytes_ -= q.history_bytes;
  account_bytes_ -= q.account_bytes;
  saved_ = saved_ - q.saved;
  others_.erase(id);
}

kv::packing_savings apply_queues::savings() const {
  return memory_->counted(root_.state->store().savings() + saved_);
}

std::uint64_t apply_queues::memory_bytes() const {
  return kv::less_saved(stored_bytes(), savings().all_bytes());
}

void apply_queues::count_memory() {
  const applier& root = *root_.state;
  const std::uint64_t plain = stored_bytes();
  const std::uint64_t plain_history = root.store().history_bytes() + history_bytes_;
  if (plain != counted_.plain_bytes) memory_->plain_resized(counted_.plain_bytes, plain);
  const kv::packing_savings saved = savings();
  const std::uint64_t all = kv::less_saved(plain, saved.all_bytes());
  const std::uint64_t history =
      root.compacts_for_memory() ? std::min(all, kv::less_saved(plain_history, saved.history_bytes)) : 0;
  const std::uint64_t besides =
      root.store().accounts().bytes() + account_bytes_ + others_.size() * empty_keyspace_bytes;
  const usage now{.live_bytes = all - history + besides,
                  .history_bytes = history,
                  .plain_bytes = plain,
                  .stores = 1 + others_.size()};
  const usage before = std::exchange(counted_, now);
  if (now.live_bytes != before.live_bytes) memory_->resized(before.live_bytes, now.live_bytes);
  if (history != before.history_bytes) memory_->history_resized(before.history_bytes, history);
  if (now.stores != before.stores) memory_->recounted(before.stores, now.stores);
}

const applier* apply_queues::find(kv::keyspace_id id) const {
  if (!id) return root_.state;
  const auto found = others_.find(id);
  return found == others_.end() ? nullptr : found->second.state;
}

applier::state apply_queues::replace(applier::state s) {
  if (s.store->is_outline() != root_.state->is_loading()) memory_->count_loading(s.store->is_outline());
  reached_ = s.store->applied();
  marks_.clear();
  timelines_ = {{reached_, s.store->timelines().newest()}};
  for (auto& [id, q] : others_) q.timeline.reset();
  std::vector<applier::tenant_store> stores = std::exchange(s.tenants, {});
  applier::state old = root_.state->replace(std::move(s));
  if (stores.empty()) return old;
  owner_->replace_stores(stores);
  old.tenants = std::move(stores);
  make_busy(root_);
  for (auto& [id, q] : others_) make_busy(q);
  std::ranges::sort(busy_, {}, &queue::id); // makes the order the same in every run
  look();
  return old;
}

// --- entries ---

void apply_queues::take(std::vector<entry>& committed) {
  if (committed.empty()) return;
  const auto is_for_root = [](const entry& e) { return !keyspace_of(e); };
  if (root_.state->is_witness() || (!shared_ && std::ranges::all_of(committed, is_for_root))) {
    reached_ = committed.back().index();
    for (const entry& e : committed)
      if (e.kind() == entry_kind::leader_start) begin_timeline(e);
    return root_.state->take(committed);
  }
  const bool is_light = std::max(committed.size(), busy_.size()) <= light_load_max;
  const std::uint64_t interval = is_light ? brief_mark_interval : applier::mark_interval;
  for (entry& e : committed) {
    const log_index index = e.index();
    QUORUMD_INVARIANT(index == reached_.next(), "entries are applied in order, without gaps");
    if (e.kind() == entry_kind::leader_start) {
      term_start_ = index;
      begin_timeline(e);
    }
    route(std::move(e));
    reached_ = index;
    if (shared_ && index.value() % interval == 0) mark();
  }
  committed.clear();
}

void apply_queues::route(entry e) {
  const kv::keyspace_id id = keyspace_of(e);
  if (id == kv::catalog_keyspace) {
    owner_->change_catalog(std::move(e));
    return make_busy(others_.at(id));
  }
  const auto found = others_.find(id);
  if (id && found == others_.end()) {
    const auto waiting = pending_.take(e.index());
    if (waiting && waiting->term == e.term())
      return sinks_.failed(waiting->to, request_errc::refused, keyspace_deleted);
    if (waiting) sinks_.failed(waiting->to, request_errc::not_applied);
    return;
  }
  queue& q = found != others_.end() ? found->second : root_;
  if (shared_) {
    queued_bytes_ += e.payload().size();
    make_busy(q);
  }
  if (q.id) pass_timeline(q);
  q.state->take(std::move(e));
  if (q.id) owner_->work_came(id);
}

bool apply_queues::stores_have(kv::timeline_id id) const {
  return root_.state->store().timelines().contains(id) || std::ranges::any_of(others_, [id](const auto& tenant) {
           return tenant.second.state->store().timelines().contains(timeline_in(tenant.first, id));
         });
}

void apply_queues::begin_timeline(const entry& leader_start) {
  if (timelines_.size() == kv::timelines::size_max) timelines_.erase(timelines_.begin());
  timelines_[leader_start.index()] = timeline_of(leader_start);
}

/// A tenant begins a leader's timeline with its first command, so an election wakes no idle keyspace.
void apply_queues::pass_timeline(queue& q) {
  const kv::timeline_id of_group = timelines_.rbegin()->second;
  if (std::exchange(q.timeline, of_group) == of_group) return;
  const kv::timeline_id own = timeline_in(q.id, of_group);
  q.state->at(reached_, [state = q.state, own] {
    state->store().begin_timeline(own);
    return true;
  });
}

void apply_queues::at(kv::keyspace_id id, log_index index, std::function<bool()> step) {
  queue& q = others_.at(id);
  q.timeline.reset(); // the step may replace the store
  make_busy(q);
  at(q, index, std::move(step));
}

void apply_queues::at(queue& q, log_index index, std::function<bool()> step) {
  q.state->at(index, std::move(step));
  if (q.state->drained()) return;
  make_busy(q);
  if (q.id) owner_->work_came(q.id);
}

void apply_queues::make_busy(queue& q) {
  if (std::exchange(q.busy, true)) return;
  idle_hash_ -= std::exchange(q.hash, 0);
  busy_.push_back(&q);
}

void apply_queues::look() {
  if (!shared_) return;
  queued_bytes_ = 0;
  for (queue* const q : busy_) count(*q);
  std::erase_if(busy_, [](const queue* q) { return !q->busy; });
  if (root_.state->drained()) skip_to(*root_.state, reached_);
}

void apply_queues::count(queue& q) {
  queued_bytes_ += q.state->queued_bytes();
  if (q.id) {
    stored_bytes_ -= std::exchange(q.stored_bytes, q.state->store().stored_bytes());
    stored_bytes_ += q.stored_bytes;
    // A tenant without settings holds the parts of a load. Nothing compacts them, and the store that they become may
    // not pack as well.
    const kv::store& s = q.state->store();
    history_bytes_ -= std::exchange(q.history_bytes, s.settings() ? s.history_bytes() : 0);
    history_bytes_ += q.history_bytes;
    account_bytes_ -= std::exchange(q.account_bytes, q.state->store().accounts().bytes());
    account_bytes_ += q.account_bytes;
    saved_ = saved_ - std::exchange(q.saved, s.settings() ? s.savings() : kv::packing_savings());
    saved_ = saved_ + q.saved;
  }
  if (!q.state->drained()) return;
  q.busy = false;
  q.hash = hash_of(q.id, *q.state);
  idle_hash_ += q.hash;
}

log_index apply_queues::applied() const {
  log_index least = reached();
  for (const queue* const q : busy_) least = std::min(least, q->state->applied());
  return least;
}

// --- all keyspaces at one index ---

std::uint64_t apply_queues::hash_of(kv::keyspace_id id, const applier& state) {
  return kv::hash_of(std::array{id.value(), state.store().content_hash()});
}

void apply_queues::mark() {
  std::erase_if(marks_, [this](const auto& old) {
    const log_index index = old->mark.index;
    return index.value() % applier::mark_interval != 0 && index + brief_marks * brief_mark_interval <= reached_;
  });
  if (marks_.size() + 1 == client::state_marks_max) marks_.pop_front();
  const auto m = marks_.emplace_back(
      std::make_shared<open_mark>(open_mark{{reached_, idle_hash_, root_.state->store().current()}, busy_.size()}));
  for (queue* const q : busy_)
    at(*q, reached_, [m, id = q->id, state = q->state] {
      m->mark.hash += hash_of(id, *state);
      if (!id) m->mark.revision = state->store().current();
      --m->missing;
      return true;
    });
}

std::vector<client::state_mark> apply_queues::marks() const {
  if (!shared_) return root_.state->marks();
  std::vector<client::state_mark> all;
  for (const auto& m : marks_)
    if (m->missing == 0) all.push_back(m->mark);
  if (busy_.empty() && (all.empty() || all.back().index != reached_))
    all.push_back({reached_, idle_hash_, root_.state->store().current()});
  return all;
}

std::size_t apply_queues::visit_all(const visitor& visit) {
  if (!shared_) {
    visit(0, {}, *root_.state, nullptr);
    return 1;
  }
  std::vector<queue*> all{&root_};
  for (auto& [id, q] : others_) all.push_back(&q);
  std::ranges::sort(all, {}, &queue::id);
  visit_each(all, visit);
  return all.size();
}

void apply_queues::visit_each(const std::vector<queue*>& all, const visitor& visit) {
  const auto shared = std::make_shared<const visitor>(visit);
  for (std::size_t place = 0; place != all.size(); ++place) {
    const auto step = [shared, open = open_visits_, place, q = *all[place], index = reached_] {
      if (!q.id) skip_to(*q.state, index);
      (*shared)(place, q.id, *q.state, q.holder.lock());
      return true;
    };
    at(*all[place], reached_, step);
  }
}

} // namespace quorumd::node
