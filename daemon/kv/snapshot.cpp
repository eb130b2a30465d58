#include "daemon/kv/snapshot.hpp"

#include "consensus/types/copy_prefix.hpp"
#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::kv {
namespace {

/// The cost of visiting a version, in addition to its bytes. Limits slices of versions without values.
constexpr std::size_t visit_bytes = 64;
/// The versions of a key lie anywhere in memory. So many are on their way into the cache.
constexpr std::size_t prefetched_versions = 16;

/// Whether a slice may end after this version. The version's hash decides, about once in `bytes_between` bytes. So
/// snapshots of different moments have most slices in common.
bool ends_slice(const record& r, const version& v, std::size_t bytes, std::size_t bytes_between) {
  return v.hash(r.key()) % std::max<std::size_t>(bytes_between, 1) < bytes;
}

version_parts parts_of(const record_view& r, std::string_view value) {
  return {.value = value,
          .create = r.create_revision,
          .mod = r.mod_revision,
          .sub = r.sub,
          .number = r.version,
          .lease = r.lease};
}

} // namespace

std::optional<std::string_view> whole_value(const record_view& r, std::string& buffer) {
  if (r.base.empty()) return r.value;
  const std::size_t bytes = size_after_delta(r.base, r.value);
  if (!may_use_base(bytes, r.base.size())) return std::nullopt;
  if (buffer.size() < bytes) buffer.resize(bytes);
  if (!apply_delta(r.base, r.value, {buffer.data(), bytes})) return std::nullopt;
  return std::string_view(buffer.data(), bytes);
}

snapshot_cursor::snapshot_cursor(store& s, snapshot_scope scope, spared_meter* meter)
    : store_(s)
    , header_{.applied = s.applied_,
              .current = s.current_,
              .compacted = s.compacted_,
              .settings = s.settings_,
              .level = s.level_,
              .time_ms = s.sessions_.now_ms(),
              .content_hash = s.content_hash(),
              .compacted_unasked = s.compacted_ - s.compacted_by_clients_,
              .lacks_floor_deletions = scope == snapshot_scope::comparable || s.history_floor() != s.compacted_,
              .is_lenient = scope == snapshot_scope::comparable || s.is_lenient_,
              .timelines = s.timelines_.all(),
              .times = scope == snapshot_scope::comparable ? std::vector<time_span>() : s.times_.all()}
    , savings_(scope == snapshot_scope::packed ? std::optional(s.savings()) : std::nullopt)
    , sessions_(s.sessions_.capture())
    , leases_(s.leases_, s.applied_)
    , accounts_(s.accounts_.capture())
    , standby_(s.standby_)
    , is_scanning_(scope == snapshot_scope::packed && s.packer_.has_shared_bases())
    , spared_(s.pages(), meter) {
  QUORUMD_INVARIANT(!s.is_outline(), "an outline has no snapshot");
  store_.cursors_.push_back(this);
}

snapshot_cursor::~snapshot_cursor() {
  std::erase(store_.cursors_, this);
}

std::size_t snapshot_cursor::first_version(const record& r) const {
  const std::size_t n = r.first_readable(header_.compacted);
  return n != 0 && !header_.lacks_floor_deletions && r[n - 1].mod == header_.compacted ? n - 1 : n;
}

void snapshot_cursor::spare_oldest(const record& r) {
  const version& v = r[0];
  if (done_ || v.mod > header_.current || first_version(r) != 0) return;
  if (ignored_from_ && r.key() >= *ignored_from_) return;
  if (is_scanning_) (void)scan(v); // its copy will not show that the base has other users
  if (is_scanning_ || r.key() > key_ || (r.key() == key_ && v.mod > after_)) spared_.add(r.key(), v);
}

void snapshot_cursor::ignore_from(std::string_view key) {
  if (!ignored_from_ || key < *ignored_from_) ignored_from_ = key;
}

struct snapshot_cursor::slice_state {
  std::size_t bytes_max;
  std::string_view key; ///< the last visited one
  std::size_t visited_bytes = 0;
  std::size_t yielded_bytes = 0;
  bool ended = false;

  [[nodiscard]] bool is_full() const { return ended || (visited_bytes != 0 && visited_bytes >= bytes_max); }
};

/// A packed value is checked, so that damage in memory never replaces the last good snapshot. It counts for an eighth
/// of its size besides its delta. That bounds the time of these checks, and the bases that a slice must carry.
std::size_t snapshot_cursor::yield(const record& r, const version& v) {
  record_view& made = slice_.emplace_back(record_view{.key = r.key(),
                                                      .value = v.stored(),
                                                      .create_revision = v.create(),
                                                      .mod_revision = v.mod,
                                                      .sub = v.sub,
                                                      .version = v.number(),
                                                      .lease = v.lease()});
  const std::size_t fixed_bytes = visit_bytes + r.key().size();
  if (!v.has_shared_base()) return fixed_bytes + v.size();
  made.value = savings_ ? v.delta() : std::string_view(decoded_.emplace_back(v));
  if (savings_) made.base = bases_.base_of(v);
  const std::optional<std::string_view> whole = whole_value(made, checked_);
  QUORUMD_INVARIANT(whole && version_hash(r.key(), v.parts(*whole)) == v.hash(r.key()), "a packed value has its hash");
  return fixed_bytes + (savings_ ? v.delta().size() + v.size() / 8 : v.size());
}

std::size_t snapshot_cursor::scan(const version& v) {
  if (!v.has_shared_base()) return visit_bytes;
  bases_.expect(v);
  return visit_bytes + v.delta().size() + v.size() / 8;
}

/// Adds the record's remaining versions to the slice. False: the slice ends before the last of them.
bool snapshot_cursor::yield(const record& r, slice_state& s) {
  if (std::exchange(s.key, r.key()) != r.key()) after_ = {};
  if (s.is_full()) return false;
  r.prefetch_oldest(prefetched_versions);
  const std::size_t first = std::max(first_version(r), r.up_to(after_));
  const std::size_t last = r.up_to(header_.current);
  for (std::size_t i = first; i < last; ++i) {
    if (s.is_full()) return false;
    if (i + prefetched_versions < last) r[i + prefetched_versions].prefetch();
    r[i].prefetch_value(); // for the encoder

    after_ = r[i].mod;
    const std::size_t bytes = is_scanning_ ? scan(r[i]) : yield(r, r[i]);
    s.visited_bytes += bytes;
    s.yielded_bytes += bytes;
    s.ended = s.yielded_bytes >= s.bytes_max / 8 && ends_slice(r, r[i], bytes, s.bytes_max / 4);
    ++visits_;
  }
  if (!after_) { // a key that is newer than the snapshot
    s.visited_bytes += visit_bytes;
    ++visits_;
  }
  return true;
}

/// Merges the spared versions with the store's. Those of a key are older than the store's versions of that key.
std::span<const record_view> snapshot_cursor::next(std::size_t bytes_max) {
  slice_.clear();
  decoded_.clear();
  bases_.end_slice();
  visits_ = 0;
  if (done_) return slice_;
  if (!is_scanning_) spared_.drop_below(key_);
  slice_state s{.bytes_max = bytes_max, .key = key_};
  const key_tree::iterator end = ignored_from_ ? store_.tree_.lower_bound(*ignored_from_) : store_.tree_.end();
  key_tree::iterator held = ignored_from_ && key_ >= *ignored_from_ ? end : store_.tree_.lower_bound(key_);
  for (auto spared = spared_.all().lower_bound(key_); held != end || spared != spared_.all().end();) {
    const bool is_spared = spared != spared_.all().end() && (held == end || spared->first <= held->key());
    const record& r = is_spared ? *spared->second : *held;
    if (is_spared)
      ++spared;
    else if (++held != end)
      held->prefetch_versions();
    if (yield(r, s)) continue;
    key_ = r.key();
    return slice_;
  }
  done_ = !std::exchange(is_scanning_, false);
  key_.clear();
  after_ = {};
  return slice_;
}

prepared_record::prepared_record(page_heap& pages, const record_view& r)
    : view(r) {
  thread_local std::string buffer;
  const std::optional<std::string_view> value = whole_value(r, buffer);
  is_valid = value && value->size() <= version::value_bytes_max;
  if (!is_valid) return;
  const version_parts parts = parts_of(r, *value);
  hash = version_hash(r.key, parts);
  if (r.base.empty()) made = version::make(pages, parts, hash);
}

store_builder::store_builder(const options& o, const snapshot_header& header, const restoration& how)
    : header_(header)
    , how_(how)
    , store_(std::make_unique<store>(o))
    , pages_(store_->the_options().pages)
    , bases_(*pages_) {
  store_->applied_ = header.applied;
  store_->current_ = header.current;
  store_->compacted_ = header.compacted;
  store_->compacted_by_clients_ = header.compacted - std::min(header.compacted_unasked, header.compacted.value());
  store_->is_lenient_ = header.is_lenient;
  store_->is_outline_ = how.outline;
  store_->settings_ = header.settings;
  store_->level_ = header.level;
  store_->sessions_.restore_time(header.time_ms);
}

store_builder::~store_builder() = default;

/// Whether the record can be the first of its key, because all older versions were compacted or never existed.
bool store_builder::opens(const record_view& r) const {
  if (r.tombstone()) return r.mod_revision == header_.compacted;
  return r.mod_revision <= header_.compacted || r.version == 1;
}

/// Whether the record can follow the newest version of its key so far.
bool store_builder::follows(const version& before, const record_view& r) const {
  if (r.mod_revision <= before.mod || r.mod_revision <= header_.compacted) return false;
  if (r.tombstone()) return !before.tombstone();
  if (before.tombstone()) return r.version == 1;
  return r.version == before.number() + 1 && r.create_revision == before.create();
}

/// Whether the record is valid by itself.
bool store_builder::sound(const record_view& r) const {
  if (r.key.empty() || r.mod_revision.value() < 2 || r.mod_revision > header_.current) return false;

  if (r.tombstone()) return r.value.empty() && r.base.empty() && !r.create_revision && !r.lease;
  return are_sound_numbers(r.create_revision, r.mod_revision, r.version);
}

result<void> store_builder::add(session_record s) {
  return store_->sessions_.restore(std::move(s));
}

result<void> store_builder::add(account_item i) {
  return store_->accounts_.restore(std::move(i));
}

result<void> store_builder::add(standby_head h, std::span<const source_record> staged) {
  standby_state& state = store_->standby_;
  if (!state.is_supported() && staged.empty()) {
    const bool hides_history = h.phase != standby_phase::copying || header_.compacted == header_.current;
    state = standby_state(std::move(h));
    return hides_history && last_ == nullptr ? result<void>() : error(errc::snapshot_record);
  }
  if (!state.may_stage(staged, header_.current)) return error(errc::snapshot_record);
  state.stage(staged);
  return {};
}

result<void> store_builder::add(const lease_record& l) {
  return store_->leases_.restore(l, header_.applied);
}

result<void> store_builder::add(prepared_record p) {
  const record_view& r = p.view;
  if (!p.is_valid || !sound(r)) return error(errc::snapshot_record);
  if (const standby_state& s = store_->standby_; s.is_copying() && (r.tombstone() || r.key >= s.head().copied_to))
    return error(errc::snapshot_record);
  if (how_.as_of && r.mod_revision > how_.as_of) return {};
  const bool same_key = last_ != nullptr && last_->key() == r.key;
  if (same_key && r.mod_revision <= last_->newest().mod) return error(errc::snapshot_order);
  if (!same_key && last_ != nullptr && r.key < last_->key()) return error(errc::snapshot_order);
  if (same_key ? !follows(last_->newest(), r) : !opens(r)) return error(errc::snapshot_record);
  if (!same_key) {
    if (const result<void> closed = close_record(); !closed) return closed;
    open_record(r.key);
  }
  if (r.mod_revision > header_.compacted || !r.tombstone()) store_->now_.versions_hash += p.hash;
  version::owner made = version_of(p);

  store_->meter_.add(*made);
  if (r.mod_revision >= header_.compacted) note_change(*made, p.hash);
  if (how_.outline && same_key) last_->pop_newest();
  if (r.tombstone() && last_->live()) // as the running store has it, in less memory
    last_->push_tombstone(*pages_, r.mod_revision, r.sub);
  else
    last_->push(std::move(made));
  return {};
}

/// An outline drops its versions at once, so they share nothing.
version::owner store_builder::version_of(prepared_record& p) {
  const version_parts parts = parts_of(p.view, p.view.value);
  if (!p.view.base.empty()) {
    store_->packer_.note_shared_base();
    return how_.outline ? base_table(*pages_).make(parts, p.hash, p.view.base)
                        : bases_.make(parts, p.hash, p.view.base);
  }
  if (savings_ || how_.outline || !is_packable(parts.value.size())) return std::move(p.made);
  p.made.reset(); // first, so that it leaves no gap in the heap
  return store_->packer_.make(parts, p.hash,
                              {.tree = store_->tree_, .of = *last_, .at = place_, .rights = store_->accounts_});
}

void store_builder::open_record(std::string_view key) {
  store_->key_bytes_ += key.size();
  omitted_ = record::make(*pages_, key);
  last_ = omitted_.get();
  if (!how_.outline || key.starts_with(link_keys)) place_ = store_->tree_.insert(*omitted_.release());
}

/// Call it before last_ gets the version.
void store_builder::note_change(const version& v, std::uint64_t hash) {
  const superseded left =
      v.mod == header_.compacted ? superseded() : superseded::by(last_->key(), last_->newest(), v, hash);
  if (how_.outline)
    store_->changes_.count(left);
  else
    changes_.add({v.mod, v.sub, last_, left, hash});
}

result<void> store_builder::close_record() {
  if (last_ == nullptr || !last_->live()) return {};
  if (const lease_id of = last_->newest().lease()) {
    if (!store_->leases_.contains(of)) {
      if (!how_.as_of) return error(errc::snapshot_record);
      // The lease has ended since. Without one, the key would stay for ever, and so would its lock.
      if (const result<void> added = add(lease_record{of, lease_ttl_least_s, header_.applied, {}}); !added)
        return added;
    }
    if (!omitted_) store_->leases_.attach(*last_, of);
    ++store_->now_.attached;
  }
  ++store_->now_.keys;
  store_->now_.bytes += last_->key().size() + last_->newest().size();
  store_->meter_.begin_life(last_->newest());
  if (omitted_) return {};
  store_->tree_.became_live(place_);
  store_->copies_.note(*last_, store_->tree_);
  store_->copies_.add(*last_);
  return {};
}

/// A restored standby must not finish a promotion that the original may have finished too.
void store_builder::restore_standby() {
  standby_state& state = store_->standby_;
  if (how_.as_of || how_.raise != 0) state.drop_staged();
  if (how_.without_sessions) state.head_to_change().request = standby_request::none;
  if (how_.without_standby && (!state.is_active() || (how_.raise != 0 && !state.is_copying()))) state = {};
  if (state.is_copying() && how_.raise != 0) {
    store_->compacted_ = store_->current_;
    store_->history_from_ = store_->current_.next();
  }
}

bool store_builder::finish_some(std::size_t count) {
  const key_tree& tree = store_->tree_;
  unindexed_ = store_->index_.fill(tree, unindexed_.value_or(tree.begin()), count);
  for (; count != 0 && !changes_.empty(); --count) { // the store's list takes the memory that the sorter frees
    const change_sorter::item c = changes_.take();
    if (c.at == header_.compacted && c.sub != floor_changes_++) lacks_floor_changes_ = true;
    store_->changes_.push_back(c.at, *c.of, c.left_behind, c.hash);
  }
  return *unindexed_ != tree.end() || !changes_.empty();
}

result<std::unique_ptr<store>> store_builder::finish() {
  QUORUMD_INVARIANT(store_ != nullptr, "a store is built once");
  if (const result<void> closed = close_record(); !closed) return closed.error();
  if (header_.current.value() < 1 || header_.compacted > header_.current) return error(errc::snapshot_record);
  if (!timelines::is_sound(header_.timelines, header_.current)) return error(errc::snapshot_record);
  if (!revision_times::is_sound(header_.times, header_.current)) return error(errc::snapshot_record);
  if (!how_.as_of && !how_.other_hash && store_->content_hash() != header_.content_hash)
    return error(errc::snapshot_hash);
  (void)finish_some(SIZE_MAX);
  if (header_.compacted && lacks_floor_changes_) store_->history_from_ = header_.compacted.next();
  store_->changed_ = store_->now_;
  store_->packer_.forget_fresh();
  if (how_.outline) store_->meter_.assume(savings_.value_or(packing_savings()));
  if (how_.without_sessions) {
    store_->sessions_ = {};
    store_->accounts_.end_tokens();
  }
  if (how_.as_of) store_->current_ = how_.as_of;
  store_->timelines_ = timelines(header_.timelines);
  store_->timelines_.cut_after(store_->current_);
  if (how_.raise != 0) store_->begin_timeline({}); // the last timeline may have made the skipped revisions elsewhere
  store_->times_ = revision_times(header_.times);
  store_->times_.cut_after(store_->current_);
  if (how_.raise != 0) // the skipped revisions share the time of the last real one
    store_->times_.begin(store_->times_.of(store_->current_).until_s, store_->current_, store_->compacted_);
  store_->current_ = store_->current_ + how_.raise;
  restore_standby();
  return std::move(store_);
}

} // namespace quorumd::kv
