#include "daemon/kv/watch_hub.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::kv {

bool watch_hub::advance(std::size_t visits_max, bool others_wait) {
  if (store_->is_outline()) return true;
  others_wait_ = others_wait;
  if (!running_) {
    if (in_step_ == 0) delivered_ = store_->current();
    if (delivered_ == store_->current()) return true;
    visits_ = visits();
    work_.emplace(); // resets the place of an earlier, cancelled delivery
    running_.emplace(deliver_new());
  }
  if (!running_->run(*work_, visits_max)) return false;
  running_.reset();
  return true;
}

sliced<bool> watch_hub::deliver_new() {
  while (delivered_ != store_->current()) {
    if (delivered_.next() < history(*store_).floor()) {
      co_await cancel_lost();
      continue;
    }
    const revision r = in_step_ == 0 ? revision() : next_change();
    if (!r) {
      delivered_ = store_->current();
      continue;
    }
    const bool known = co_await deliver_revision(r);
    settle_groups();
    if (known) delivered_ = r;
  }
  co_return true;
}

/// The next revision to deliver that has changes; 0: none.
revision watch_hub::next_change() const {
  const history h(*store_);
  const std::size_t first = h.find({delivered_.next()});
  return first == h.size() ? revision() : h.at(first);
}

/// Returns false if the revision was compacted meanwhile.
sliced<bool> watch_hub::deliver_revision(revision r) {
  for (std::uint32_t sub = 0;; ++sub) {
    if (!work_->spend()) co_await work_->pause();
    std::size_t bytes = 0;
    std::size_t bytes_with_prev = 0;
    {
      const history h(*store_);
      if (r < h.floor()) co_return false;
      const std::size_t i = h.find({r, sub});
      if (i == h.size() || h.at(i) != r) break;
      const event e = h[i];
      find_groups(e);
      bytes = event_bytes(e, false);
      bytes_with_prev = event_bytes(e, true);
    }
    for (group* g : hits_) {
      if (!work_->spend()) co_await work_->pause();
      const std::size_t more = g->prev_kv ? bytes_with_prev : bytes;
      if (!g->pending.empty() && g->pending_bytes + more > options_.batch_bytes_max) {
        const bool known = co_await flush(*g, r, {r, sub});
        if (!known) co_return false;
      }
      g->pending.push_back(sub);
      g->pending_bytes += more;
    }
  }
  for (group* g : touched_) {
    const bool known = co_await flush(*g, r, {r.next()});
    if (!known) co_return false;
  }
  co_return true;
}

/// Finds the groups in step that want the event. They must exist until settle_groups().
void watch_hub::find_groups(const event& e) {
  hits_.clear();
  const auto take = [&](const groups& all) {
    for (const std::unique_ptr<group>& g : all) {
      if (g->in_step.empty() || !g->wants(e)) continue;
      hits_.push_back(g.get());
      if (!std::exchange(g->touched, true)) touched_.push_back(g.get());
    }
  };
  if (const auto at = by_key_.find(e.kv.key); at != by_key_.end()) take(at->second->value);
  by_range_.for_each_at(e.kv.key, take);
}

/// Delivers the pending changes of a revision. The watchers continue at `then`. Returns false if the revision was
/// compacted.
sliced<bool> watch_hub::flush(group& g, revision r, change_place then) {
  const change_place first{r, g.pending.front()};
  delivery d{.events = {}, .more = then.at == r, .through = then.at.prev(), .number = ++deliveries_};
  revision compacted = store_->retained();
  flushing_ = &g;
  flushed_ = 0;
  for (bool slice_begins = true; flushed_ != g.in_step.size();) {
    if (slice_begins) {
      const history h(*store_);
      if (r < h.floor()) co_return false;
      const std::size_t base = h.find({r});
      events_.clear();
      for (const std::uint32_t sub : g.pending) {
        events_.push_back(h[base + sub]);
        if (!g.prev_kv) events_.back().prev.reset();
      }
      d.events = events_;
      // If the revision becomes the compacted one, its previous versions are no longer known. So the delivery differs
      // and needs another number.
      if (compacted != store_->retained()) d.number = ++deliveries_;
      compacted = store_->retained();
      slice_begins = false;
    }
    bool spent = false;
    audience& to = *g.in_step[flushed_]->to;
    tags_.clear();
    while (flushed_ != g.in_step.size() && g.in_step[flushed_]->to == &to && tags_.size() != run_max && !spent) {
      watcher& w = *g.in_step[flushed_];
      spent = !work_->spend();
      if (w.next >= then) { // it has the changes already, or starts later
        ++flushed_;
      } else if (w.next > first) { // it starts in the middle of the revision
        step_out(w);
        pursue(w, w.next);
      } else if (others_wait_) {
        step_out(w);
        pursue(w, first);
      } else if (has_room(w, g.pending_bytes, d.more)) {
        w.next = then;
        tags_.push_back(w.tag);
        ++flushed_;
      } else {
        step_out(w);
        stall(w, first);
      }
    }
    if (!tags_.empty()) to.sink->deliver(d, tags_);
    if (spent) co_await work_->pause();
    slice_begins = spent;
  }
  flushing_ = nullptr;
  g.pending.clear();
  g.pending_bytes = 0;
  co_return true;
}

void watch_hub::settle_groups() {
  constexpr std::size_t kept_capacity = 16;
  flushing_ = nullptr;
  for (group* g : std::exchange(touched_, {})) {
    g->touched = false;
    g->pending.clear();
    if (g->pending.capacity() > kept_capacity) g->pending.shrink_to_fit();
    g->pending_bytes = 0;
    drop_if_unused(*g);
  }
}

/// Cancels the watchers in step whose next changes were compacted.
sliced<bool> watch_hub::cancel_lost() {
  const revision floor = history(*store_).floor();
  std::vector<watch_id> lost;
  for (const auto& [id, w] : watchers_)
    if (w->catching == nullptr && !w->stalled && w->next.at < floor) lost.push_back(id);
  std::sort(lost.begin(), lost.end()); // makes the order the same in every run
  for (const watch_id id : lost) {
    if (!work_->spend()) co_await work_->pause();
    const auto at = watchers_.find(id);
    if (at == watchers_.end()) continue;
    watch_sink& to = *at->second->to->sink;
    const std::uint64_t tag = at->second->tag;
    forget(*at->second);
    to.cancelled(tag, store_->history_floor());
  }
  delivered_ = floor.prev();
  co_return true;
}

} // namespace quorumd::kv
