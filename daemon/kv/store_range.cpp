#include "consensus/types/invariant.hpp"
#include "daemon/kv/comparison.hpp"
#include "daemon/kv/folders.hpp"
#include "daemon/kv/history.hpp"
#include "daemon/kv/reading.hpp"
#include "daemon/kv/store_walk.hpp"
#include "daemon/kv/validate_command.hpp"

#include <algorithm>
#include <compare>
#include <iterator>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::kv {
namespace {

constexpr std::size_t any_bytes = std::numeric_limits<std::size_t>::max() / 2;
/// About so many values are decoded to place one in an order by value.
constexpr std::size_t sorted_decodings = 32;

bool passes(const range_request& r, const version& v) {
  return (!r.min_mod_revision || v.mod >= r.min_mod_revision) && (!r.max_mod_revision || v.mod <= r.max_mod_revision) &&
         (!r.min_create_revision || v.create() >= r.min_create_revision) &&
         (!r.max_create_revision || v.create() <= r.max_create_revision);
}

/// The version that the read finds; null if the key does not exist for it.
const version* seen(const range_request& r, const record& of, revision when) {
  if (const std::size_t n = r.next_changes ? of.up_to(when.next()) : 0; n != 0) [[unlikely]]
    if (const version& v = of[n - 1]; v.mod > when && v.sub < *r.next_changes) return v.tombstone() ? nullptr : &v;
  return of.at(when);
}

key_value_view shown(const range_request& r, const record& of, const version& v) {
  key_value_view kv = view_of(of, v);
  if (r.keys_only) kv.value = {};
  return kv;
}

} // namespace

/// Fills a reply with keys in the reply's order, within the request's limit and page and the room of the whole answer.
class store::page {
 public:
  enum class verdict : std::uint8_t { taken, full, failed };

  page(const range_request& request, range_reply& reply, run_state& s)
      : request_(request)
      , reply_(reply)
      , state_(s) {}

  /// Returns `full` and sets `more` if the key does not fit. Then no later key is accepted.
  [[nodiscard]] verdict take(const key_value_view& kv) {
    const std::size_t bytes = item_bytes(kv);
    if (full(bytes)) {
      reply_.more = true;
      return verdict::full;
    }
    if (!state_.room.take(bytes)) {
      if (state_.how.measure == nullptr) {
        state_.failed = errc::reply_too_large;
        return verdict::failed;
      }
      state_.room.close(); // a smaller key must not overtake this one
      leave({.keys = 1, .bytes = state_.how.measure(kv)});
      return verdict::taken;
    }
    bytes_ += bytes;
    ++taken_;
    if (state_.answered) reply_.kvs.push_back(kv);
    return verdict::taken;
  }
  /// Counts keys that belong to later pages.
  void leave(const range_rest& more) {
    reply_.asked = &request_;
    reply_.rest.keys += more.keys;
    reply_.rest.bytes += more.bytes;
    taken_ += more.keys;
  }
  [[nodiscard]] std::uint64_t taken() const { return taken_; }

 private:
  [[nodiscard]] bool full(std::size_t next_bytes) const {
    if (request_.limit != 0 && taken_ >= request_.limit) return true;
    return request_.page_bytes_max != 0 && taken_ != 0 && bytes_ + next_bytes > request_.page_bytes_max;
  }

  const range_request& request_;
  range_reply& reply_;
  run_state& state_;
  std::size_t bytes_ = 0;
  std::uint64_t taken_ = 0;
};

namespace {

/// The order of a reply that is not sorted by key. Equal ones stay in the order of keys, in both directions.
class reply_order {
 public:
  explicit reply_order(const range_request& r)
      : target_(r.target)
      , descending_(r.order == sort_order::descend) {}

  bool operator()(const key_value_view& a, const key_value_view& b) const {
    const std::strong_ordering order = descending_ ? compare(b, a) : compare(a, b);
    return std::is_eq(order) ? a.key < b.key : std::is_lt(order);
  }

 private:
  [[nodiscard]] std::strong_ordering compare(const key_value_view& a, const key_value_view& b) const {
    switch (target_) {
    case sort_target::key:
      return a.key <=> b.key;
    case sort_target::version:
      return a.version <=> b.version;
    case sort_target::create:
      return a.create_revision <=> b.create_revision;
    case sort_target::mod:
      return a.mod_revision <=> b.mod_revision;
    case sort_target::value: // with copies, so that the heap holds nothing decoded
      return value_view(a.value).text() <=> value_view(b.value).text();
    }
    return std::strong_ordering::equal;
  }

  sort_target target_;
  bool descending_;
};

/// Keeps the first keys in an order: those that can be in the reply, and one more, which shows that there are more. So
/// the reply's size limits its memory, not the range.
class first_ones {
 public:
  /// Ignores keys up to `after`, if it is set.
  first_ones(const range_request& r, std::size_t bytes_max, const std::optional<key_value_view>& after)
      : order_(r)
      , limit_(r.limit)
      , keys_only_(r.keys_only)
      , bytes_max_(bytes_max)
      , after_(after) {}

  /// Returns false if the key is not after `after`.
  bool offer(const key_value_view& kv) {
    if (after_ && !order_(*after_, kv)) return false;
    kept_.push_back(kv);
    std::push_heap(kept_.begin(), kept_.end(), order_);
    bytes_ += bytes_of(kv);
    while (kept_.size() > 2 && last_is_beyond()) {
      std::pop_heap(kept_.begin(), kept_.end(), order_);
      bytes_ -= bytes_of(kept_.back());
      kept_.pop_back();
    }
    return true;
  }
  /// After the last offer: puts one more key into its place. Null: all are there.
  [[nodiscard]] const key_value_view* sort_one() {
    if (sorted_ == kept_.size()) return nullptr;
    const auto end = kept_.end() - static_cast<std::ptrdiff_t>(sorted_++);
    std::pop_heap(kept_.begin(), end, order_);
    return &*std::prev(end);
  }
  [[nodiscard]] const std::vector<key_value_view>& sorted() const { return kept_; }

 private:
  [[nodiscard]] std::size_t bytes_of(const key_value_view& kv) const {
    return item_bytes(kv) - (keys_only_ ? kv.value.size() : 0);
  }
  /// Whether the keys before the last one fill the reply, so that the last one shows that there are more.
  [[nodiscard]] bool last_is_beyond() const {
    if (limit_ != 0 && kept_.size() - 1 > limit_) return true;
    return bytes_ - bytes_of(kept_.front()) > bytes_max_;
  }

  const reply_order order_;
  const std::uint64_t limit_;
  const bool keys_only_;
  const std::size_t bytes_max_;
  const std::optional<key_value_view> after_;
  std::size_t bytes_ = 0;
  std::size_t sorted_ = 0;           ///< so many at the end have left the heap
  std::vector<key_value_view> kept_; ///< a heap with the last key in front
};

} // namespace

/// Counts a visit. Only counts visible records, because members free the others at different times.
bool store::look(run_state& s) {
  if (s.visits_max == 0 || ++s.visits <= s.visits_max) return true;
  s.failed = errc::too_many_visits;
  return false;
}

/// Reads a single key, like the functions below, but without the tree.
bool store::read_one(const range_request& r, revision when, range_reply& done, run_state& s) const {
  const record* found = index_.find(r.key);
  const version* v = found == nullptr ? nullptr : seen(r, *found, when);
  if (v == nullptr) return true;
  done.count = 1;
  if (r.count_only) return true;
  page p(r, done, s);
  key_value_view kv = shown(r, *found, *v);
  if (v->is_packed() && !r.keys_only) kv.value = packer_.value_of(*v);
  if (passes(r, *v) && p.take(kv) == page::verdict::failed) return false;
  if (r.skip_count) done.count = p.taken();
  return true;
}

sliced<bool> store::read(const range_request& r, revision when, range_reply& done, run_state& s) const {
  if (r.range_end.empty()) co_return read_one(r, when, done, s);
  if (!below(r.key, r.range_end)) co_return true;
  if (r.kind == range_kind::versions) {
    history(*this).list_versions(r, when, done);
    co_return true;
  }
  if (r.kind != range_kind::keys) {
    auto special = r.kind == range_kind::changes ? comparison::changes(*this, r, when, done, s.work)
                   : r.kind == range_kind::usage ? folders::measure(*this, r, done, s.work)
                                                 : comparison::digest(*this, r, when, done, s.work);
    const bool well = co_await std::move(special);
    co_return well;
  }
  if (r.count_only || (exact(when) && !r.skip_count)) {
    const bool counted = co_await count(r, when, done, s);
    if (!counted || r.count_only) co_return counted;
  }
  if (r.target != sort_target::key) {
    const bool sorted = co_await read_sorted(r, when, done, s);
    co_return sorted;
  }
  const bool in_order = co_await read_in_order(r, when, done, s);
  co_return in_order;
}

sliced<bool> store::count(const range_request& r, revision when, range_reply& done, run_state& s) const {
  if (exact(when)) {
    done.count = tree_.live_between(r.key, r.range_end);
    co_return true;
  }
  walk w(tree_, r.key, r.range_end);
  for (;;) {
    if (!s.work.spend()) co_await w.pause(s.work);
    const record* of = w.next(false);
    if (of == nullptr) co_return true;
    if (seen(r, *of, when) == nullptr) continue;
    if (!look(s)) co_return false;
    ++done.count;
  }
}

/// Reads keys in the order of the reply. Counts what does not fit.
sliced<bool> store::read_in_order(const range_request& r, revision when, range_reply& done, run_state& s) const {
  const bool counted = exact(when) || r.skip_count; // later slices may see another tree
  const bool backwards = r.order == sort_order::descend;
  const std::string_view after = s.how.after;
  if (backwards && after == no_end) co_return true; // no key can be before the first one
  const std::string next = after.empty() || backwards ? std::string() : std::string(after) + '\0';
  page p(r, done, s);
  walk w(tree_, next.empty() ? r.key : next, backwards && !after.empty() ? after : r.range_end, backwards);
  for (bool room = true; room || !counted;) {
    if (!s.work.spend()) co_await w.pause(s.work);
    const record* of = w.next(exact(when));
    if (of == nullptr) break;
    const version* v = seen(r, *of, when);
    if (v == nullptr) continue;
    if (!look(s)) co_return false;
    if (!counted) ++done.count;
    if (!room || !passes(r, *v)) continue;
    const page::verdict taken = p.take(shown(r, *of, *v));
    if (taken == page::verdict::failed) co_return false;
    room = taken == page::verdict::taken;
  }
  if (r.skip_count) done.count = p.taken();
  co_return true;
}

/// Reads a range that is not sorted by key, and keeps the first keys. If the reply is measured, and the request's limit
/// lies in the part without room, it walks the range again for the next keys.
sliced<bool> store::read_sorted(const range_request& r, revision when, range_reply& done, run_state& s) const {
  const std::size_t page_bytes =
      r.page_bytes_max == 0 ? s.room.most() : std::min<std::size_t>(r.page_bytes_max, s.room.most());
  page p(r, done, s);
  std::optional<key_value_view> after;
  if (!s.how.after.empty()) {
    const record* of = index_.find(s.how.after);
    const version* v = of == nullptr ? nullptr : seen(r, *of, when);
    if (v == nullptr) {
      s.failed = errc::key_not_found;
      co_return false;
    }
    after = view_of(*of, *v);
  }
  for (bool counted = exact(when) || r.skip_count;; counted = true) {
    first_ones first(r, page_bytes, after);
    range_rest left; // the remainder of the offered keys
    walk w(tree_, r.key, r.range_end);
    for (;;) {
      if (!s.work.spend()) co_await w.pause(s.work);
      const record* of = w.next(exact(when));
      if (of == nullptr) break;
      const version* v = seen(r, *of, when);
      if (v == nullptr) continue;
      if (!look(s)) co_return false;
      if (!counted) ++done.count;
      if (r.target == sort_target::value) s.work.charge(sorted_decodings * v->size());
      if (!passes(r, *v) || !first.offer(view_of(*of, *v)) || s.how.measure == nullptr) continue;
      ++left.keys;
      left.bytes += s.how.measure(shown(r, *of, *v));
    }
    while (const key_value_view* const placed = first.sort_one()) {
      if (r.target != sort_target::value) continue;
      s.work.charge(sorted_decodings * placed->value.size());
      if (!s.work.spend()) co_await s.work.pause();
    }
    page::verdict taken = page::verdict::taken;
    for (key_value_view kv : first.sorted()) {
      after = kv;
      if (r.keys_only) kv.value = {};
      taken = p.take(kv);
      if (taken == page::verdict::failed) co_return false;
      if (taken == page::verdict::full) break;
      if (s.how.measure == nullptr) continue;
      --left.keys;
      left.bytes -= s.how.measure(kv);
    }
    const bool last = taken == page::verdict::full || s.how.measure == nullptr || left.keys == 0;
    // The limit includes all keys, so their order does not matter.
    const bool all = r.limit == 0 || p.taken() + left.keys <= r.limit;
    if (!last && all) p.leave(left);
    if (done.rest.bytes > s.how.sorted_bytes_max) {
      s.failed = errc::sorted_too_large;
      co_return false;
    }
    if (last || all) break;
  }
  if (r.skip_count) done.count = p.taken();
  co_return true;
}

result<void> store::check_readable(revision r, revision floor, revision latest) {
  if (r > latest) return error(errc::future_revision, latest);
  if (r && r < floor) return error(errc::compacted, floor);
  return {};
}

result<void> store::check(const range_request& r) const {
  result<void> ok = validate(r);
  if (ok && r.kind == range_kind::changes) {
    const revision since = std::min(r.min_mod_revision.prev(), current_);
    if (copies() != nullptr) ok = copies_.check_change(r.key, r.range_end);
    if (ok) ok = check_readable(since, floor_for(since), current_);
  }
  if (!ok || !r.next_changes) return ok ? check_readable(r.revision, floor_for(r.revision), current_) : ok;
  if (*r.next_changes != 0 && (!r.revision || r.revision >= current_)) return error(errc::future_revision, current_);
  return check_readable(r.revision, floor_for(r.revision, reach::held), current_);
}

sliced<result<range_reply>> store::execute_read(const range_request& r, run_state& s) const {
  range_reply done;
  done.revision = s.at;
  if (r.trace) done.ancestry = timelines_.trace(*r.trace, s.at);
  const bool well = co_await read(r, r.revision ? r.revision : s.at, done, s);
  if (!well) co_return error(*s.failed);
  co_return done;
}

result<range_reply> store::range(const range_request& r) const {
  ++operations_.ranges;
  if (const result<void> ok = check(r); !ok) return ok.error();
  run_state s;
  s.at = current_;
  s.room = reply_room(any_bytes);
  if (r.range_end.empty()) {
    range_reply done;
    if (!read_one(r, r.revision ? r.revision : current_, done, s)) return error(*s.failed);
    done.revision = current_;
    if (r.trace) done.ancestry = timelines_.trace(*r.trace, current_);
    return done;
  }
  sliced<result<range_reply>> run = execute_read(r, s);
  while (!run.run(s.work, std::numeric_limits<std::size_t>::max())) {
  }
  return run.take();
}

// --- readings in slices ---

reading::reading(store& s, const range_request& r, const paging& how)
    : store_(s)
    , needs_(r.revision ? r.revision : s.current_) {
  state_.at = s.current_;
  state_.how = how;
  // Otherwise the request limits its page.
  state_.room = store::reply_room(how.measure != nullptr ? how.room : any_bytes);
  ++s.operations_.ranges;
  if (r.kind == range_kind::changes) needs_ = std::min(needs_, revision(r.min_mod_revision.value() - 1));
  if (const result<void> ok = s.check(r); !ok)
    refused_ = ok.error();
  else
    range_.emplace(s.execute_read(r, state_));
}

reading::reading(store& s, const txn& t, const paging& how)
    : store_(s)
    , needs_(s.compacted_) {
  state_.at = s.current_;
  state_.how = how;
  state_.room = store::reply_room(how.room);
  ++s.operations_.transactions;
  result<void> ok = validate(t, widest_limits);
  for (const operation& o : t.success) // see reads_for_answer()
    if (const auto* r = std::get_if<range_request>(&o.what); ok && r != nullptr && r->next_changes) {
      ok = s.check(*r);
      needs_ = std::min(needs_, r->revision);
    }
  state_.floor = needs_;
  if (!ok)
    refused_ = ok.error();
  else
    txn_.emplace(s.execute_reads(t, state_));
}

reading::~reading() {
  if (number_ == 0) return;
  store_.pinned_floors_.erase(store_.pinned_floors_.find(needs_));
  store_.open_readings_.erase(number_);
}

bool reading::proceed(std::size_t visits_max) {
  if (refused_) return true;
  if (range_ ? range_->run(state_.work, visits_max) : txn_->run(state_.work, visits_max)) return true;
  if (number_ != 0) return false;
  number_ = ++store_.paused_readings_;
  store_.open_readings_.insert(number_);
  store_.pinned_floors_.insert(needs_);
  return false;
}

result<range_reply> reading::take_range() {
  if (refused_) return *refused_;
  return range_->take();
}

result<reply> reading::take_txn() {
  if (refused_) return *refused_;
  return txn_->take();
}

void reading::pin(revision r) {
  store_.pinned_floors_.insert(r);
  store_.kept_.insert(r);
}

void store::pin(revision r) {
  QUORUMD_INVARIANT(readable(r, reach::held), "a pinned revision has all its versions");
  pinned_floors_.insert(r);
  kept_.insert(r);
}

void store::unpin(revision r) {
  pinned_floors_.erase(pinned_floors_.find(r));
  kept_.erase(kept_.find(r));
}

} // namespace quorumd::kv
