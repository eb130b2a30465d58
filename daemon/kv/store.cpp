#include "daemon/kv/store.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/history.hpp"
#include "daemon/kv/page_mover.hpp"
#include "daemon/kv/snapshot.hpp"
#include "daemon/kv/standby_writer.hpp"
#include "daemon/kv/store_walk.hpp"
#include "daemon/kv/validate_command.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace quorumd::kv {

store::run_state::run_state() = default;

options with_pages(options o) {
  if (!o.pages) o.pages = std::make_shared<page_heap>();
  return o;
}

store::store(const options& o)
    : options_(with_pages(o))
    , tree_(pages())
    , packer_(pages()) {}

store::~store() {
  QUORUMD_INVARIANT(!is_pinned(), "no snapshot cursor, reading or pin outlives its store");
  running_.reset();
  for (key_tree::iterator at = tree_.begin(); at != tree_.end(); ++at) record::destroyer()(&*at);
}

void store::skip(log_index index) {
  QUORUMD_INVARIANT(index > applied_ && !busy(), "log entries are applied in order, each once");
  applied_ = index;
}

// --- the steps of a command ---

void store::begin(log_index index, const command& c, bool answered, const session_call& call, const caller& by) {
  QUORUMD_INVARIANT(index > applied_ && !busy(), "log entries are applied in order, each once");
  QUORUMD_INVARIANT(!is_outline_, "an outline takes no command");
  beginning_ = index;
  call_ = call;
  leases_.tidy();
  packer_.forget_fresh();
  outcome_.reset();
  if (state_) state_->visits = 0;
  asker_ = {};
  if (const result<void> allowed = accounts_.enabled() ? admit(c, by) : allows(by, &c); !allowed) {
    call_ = {}; // the session is not the caller's to spend
    outcome_ = allowed.error();
    return;
  }
  if (call) {
    outcome_ = sessions_.known(call);
    if (outcome_) return;
  }
  if (const result<void> ok = validate(c, level_ >= large_level ? widest_limits : request_limits()); !ok) {
    outcome_ = ok.error();
    return;
  }
  if (standby_.is_active() && is_refused_by_standby(c, by)) [[unlikely]] {
    outcome_ = error(errc::is_standby);
    return;
  }
  state_.emplace();
  state_->at = current_;
  state_->floor = compacted_;
  state_->making = &making_;
  state_->answered = answered || call; // the session keeps the answer
  state_->visits_max = txn_visits_max;
  std::visit(
      [this]<class Command>(const Command& each) {
        if constexpr (std::is_same_v<Command, lease_question> || std::is_same_v<Command, auth_question> ||
                      std::is_same_v<Command, standby_question>) {
          outcome_ = error(errc::invalid_option); // questions are answered outside of the log
        } else if constexpr (std::is_same_v<Command, standby_step>) {
          running_.emplace(standby_writer::apply(*this, each));
        } else if constexpr (std::is_same_v<Command, checkpoint_leases>) {
          for (const lease_checkpoint& one : each.list) leases_.checkpoint(one);
          outcome_ = reply{current_, done_reply{}};
        } else {
          start(each);
        }
      },
      c);
}

/// Whether the caller may give the command, in this session if it has one. Each member decides so when it applies the
/// command, whatever was known when the command was received.
result<void> store::admit(const command& c, const caller& by) {
  if (result<void> allowed = allows(by, &c); !allowed) return allowed;
  // A snapshot or a hash between two slices must not show the use yet. Commands that may end tokens have no slices.
  if (by.how == caller::kind::token) token_ = by.name;
  if (std::holds_alternative<pass_time>(c) || std::holds_alternative<auth_command>(c)) note_token();
  if (const result<identity> who = accounts_.recognise(by)) asker_ = who->user;
  const auto* closes = std::get_if<close_session>(&c);
  for (const session_id used : {call_.session, closes == nullptr ? session_id() : closes->session})
    if (used && !sessions_.is_of(used, asker_)) return error(errc::session_unknown);
  return {};
}

void store::note_token() {
  if (!token_.empty()) accounts_.use(std::exchange(token_, {}), sessions_.now_ms());
}

bool store::proceed(std::size_t visits_max) {
  if (!running_) return true;
  if (!running_->run(state_->work, visits_max)) return false;
  outcome_ = running_->take();
  running_.reset();
  return true;
}

result<reply> store::finish() {
  QUORUMD_INVARIANT(busy() && outcome_ && !running_, "a command is finished once, when it has come to something");
  note_token();
  applied_ = beginning_;
  beginning_ = {};
  if (call_) sessions_.settle(call_, *outcome_);
  return std::move(*outcome_);
}

result<reply> store::apply(log_index index, const command& c, const session_call& call, const caller& by) {
  begin(index, c, true, call, by);
  while (!proceed(std::numeric_limits<std::size_t>::max())) {
  }
  return finish();
}

void store::start(const put& p) {
  const bool meets_marks = !copies_.all().empty() || p.key.starts_with(mark_keys);
  result<void> ok = meets_marks && copies() ? copies_.check(p) : result<void>();
  if (ok) ok = check(p);
  if (!ok) {
    outcome_ = ok.error();
    return;
  }
  start_change();
  put_reply done = run(p, making_);
  complete(making_);
  outcome_ = reply{current_, done};
}

void store::start(const delete_range& d) {
  if (const result<void> ok = copies() ? copies_.check_change(d.key, d.range_end) : result<void>(); !ok) {
    outcome_ = ok.error();
    return;
  }
  ++operations_.deletions;
  if (!d.range_end.empty()) {
    running_.emplace(execute(d));
    return;
  }
  start_change();
  delete_range_reply done;
  const bool fits = erase_one(d, done, *state_);
  QUORUMD_INVARIANT(fits, "the first item of a reply always fits");
  complete(making_);
  outcome_ = reply{current_, std::move(done)};
}

void store::start(const txn& t) {
  ++operations_.transactions;
  running_.emplace(execute(t));
}

/// A client cannot know how far the cluster has compacted by itself, so only another client's compaction is in its way.
/// A session keeps its answers in the hashed state, where they must equal those of earlier versions.
void store::start(const compact& c) {
  if (c.revision <= (c.automatic || call_ ? compacted_ : compacted_by_clients_)) {
    outcome_ = error(errc::compacted, compacted_);
    return;
  }
  if (c.revision > current_) {
    outcome_ = error(errc::future_revision, current_);
    return;
  }
  if (!c.automatic) compacted_by_clients_ = c.revision;
  if (c.revision > compacted_) {
    compacted_ = c.revision;
    forget_up_to(c.revision);
  }
  retained_from_ = std::max(retained_from_, compacted_by_clients_);
  outcome_ = reply{current_, compact_reply{}};
}

void store::start(const configure& c) {
  kv::settings next = settings_.value_or(kv::settings{});
  if (!c.initial || !settings_) {
    next.keep_revisions = c.keep_revisions.value_or(next.keep_revisions);
    next.history_bytes_max = c.history_bytes_max.value_or(next.history_bytes_max);
    next.quota_bytes = c.quota_bytes.value_or(next.quota_bytes);
    next.keep_for_ms = c.keep_for_ms.value_or(next.keep_for_ms);
  }
  if (!sound(next)) {
    outcome_ = error(errc::settings_conflict);
    return;
  }
  if (!settings_ && !c.strict) is_lenient_ = true;
  settings_ = next;
  outcome_ = reply{current_, configure_reply{next}};
}

void store::start(const open_session& o) {
  const result<session_id> made = sessions_.open(beginning_, o, asker_);
  outcome_ = made ? result<reply>(reply{current_, open_session_reply{*made}}) : made.error();
}

void store::start(const close_session& c) {
  const result<void> closed = sessions_.close(c.session);
  outcome_ = closed ? result<reply>(reply{current_, done_reply{}}) : closed.error();
}

void store::start(const pass_time& t) {
  sessions_.pass(t.ms);
  accounts_.pass(sessions_.now_ms());
  outcome_ = reply{current_, done_reply{}};
}

void store::start(const raise_level& r) {
  if (r.level == standby_level) standby_.support();
  level_ = std::max(level_, r.level == standby_level ? link_level : r.level); // see standby_level
  outcome_ = reply{current_, done_reply{}};
}

void store::start(const grant_lease& g) {
  const result<lease_record> made = leases_.grant(beginning_, g);
  outcome_ = made ? result<reply>(reply{current_, grant_lease_reply{made->id, made->ttl_s}}) : made.error();
}

void store::start(const revoke_lease& r) {
  if (leases_.contains(r.id))
    running_.emplace(end_lease(r.id));
  else
    outcome_ = error(errc::lease_not_found);
}

void store::start(const expire_lease& e) {
  const std::optional<lease_record> found = leases_.find(e.id);
  if (found && found->granted == e.granted)
    running_.emplace(end_lease(e.id));
  else
    outcome_ = reply{current_, done_reply{}};
}

void store::start(const auth_command& c) {
  const result<void> done = accounts_.apply(beginning_, sessions_.now_ms(), c);
  if (!done)
    outcome_ = done.error();
  else if (std::holds_alternative<log_in>(c.what))
    outcome_ = reply{current_, log_in_reply{.at = beginning_}};
  else
    outcome_ = reply{current_, done_reply{}};
}

sliced<result<reply>> store::end_lease(lease_id id) {
  start_change();
  while (record* r = leases_.first_key(id)) {
    if (!state_->work.spend()) co_await state_->work.pause();
    write_tombstone(*r, making_, {});
  }
  complete(making_);
  leases_.end(id);
  co_return reply{current_, done_reply{}};
}

sliced<result<reply>> store::execute(const delete_range& d) {
  start_change();
  delete_range_reply done;
  const bool well = co_await run(d, done, *state_);
  if (!well) {
    co_await undo(*state_);
    co_return error(*state_->failed);
  }
  complete(making_);
  co_return reply{current_, std::move(done)};
}

void store::start_change() {
  making_ = {.main = current_.next(), .sum_before = changes_.total()};
}

void store::complete(const change& c) {
  if (changed_.keys < now_.keys)
    times_.note_deletion(c.main, now_.bytes + now_.keys * record_overhead,
                         changed_.bytes + changed_.keys * record_overhead,
                         settings_ ? settings_->history_bytes_max : UINT64_MAX);
  if (c.subs != 0) {
    current_ = c.main;
    now_ = changed_;
  }
  making_ = {};
  leases_.settle();
}

// --- operations ---

result<void> store::check(const put& p) const {
  if (p.lease && !leases_.contains(p.lease)) return error(errc::lease_not_found);
  if (!p.ignore_value && !p.ignore_lease) return {};
  const record* r = index_.find(p.key);
  if (r == nullptr || !r->live()) return error(errc::key_not_found);
  return {};
}

put_reply store::run(const put& p, change& c) {
  ++operations_.puts;
  const placed found = record_of(p.key);
  record& r = *found.of;
  const version& before = r.newest();
  put_reply done;
  if (p.prev_kv && !before.tombstone()) done.prev = view_of(r, before);
  const value_view value = p.ignore_value ? value_view(before) : value_view(p.value);
  const version_parts next{.value = value,
                           .create = before.tombstone() ? c.main : before.create(),
                           .number = before.number() + 1,
                           .lease = p.ignore_lease ? before.lease() : p.lease};
  write(r, next, c, found.at);
  return done;
}

bool store::run(const put& p, put_reply& done, run_state& s) {
  done = run(p, *s.making);
  s.work.charge(changes_.of(changes_.size() - 1).newest().size());
  if (!done.prev || s.room.take(item_bytes(*done.prev))) return true;
  s.failed = errc::reply_too_large;
  return false;
}

/// No other command runs meanwhile. So it counts the keys first, which saves comparing each with the range's end.
sliced<bool> store::run(const delete_range& d, delete_range_reply& done, run_state& s) {
  walk w(tree_, d.key, no_end);
  for (std::uint64_t left = tree_.live_between(d.key, d.range_end);; --left) {
    if (!s.work.spend()) co_await w.pause(s.work);
    if (left == 0) co_return true;
    record* const r = w.next(true);
    QUORUMD_INVARIANT(r != nullptr, "the keys that were counted stay until they are deleted");
    w.here().prefetch_ahead();
    if (!erase(*r, w.here(), d.prev_kv, done, s)) co_return false;
  }
}

bool store::erase_one(const delete_range& d, delete_range_reply& done, run_state& s) {
  record* r = index_.find(d.key);
  return r == nullptr || !r->live() || erase(*r, {}, d.prev_kv, done, s);
}

bool store::erase(record& r, std::optional<key_tree::iterator> at, bool prev_kv, delete_range_reply& done,
                  run_state& s) {
  if (prev_kv) {
    const key_value_view before = view_of(r, r.newest());
    if (!s.room.take(item_bytes(before))) {
      s.failed = errc::reply_too_large;
      return false;
    }
    if (s.answered) done.prev.push_back(before);
  }
  ++done.deleted;
  write_tombstone(r, *s.making, at);
  return true;
}

store::placed store::record_of(std::string_view key) {
  if (record* known = index_.find(key)) return {known, {}};
  record* made = record::make(pages(), key).release();
  key_bytes_ += key.size();
  index_.insert(*made);
  return {made, tree_.insert(*made)};
}

void store::write(record& r, version_parts parts, change& c, std::optional<key_tree::iterator> at) {
  const version& before = r.newest();
  parts.mod = c.main;
  parts.sub = c.subs++;
  const std::uint64_t hash = version_hash(r.key(), parts);
  version::owner next = packer_.make(parts, hash, {.tree = tree_, .of = r, .at = at, .rights = accounts_});
  changed_.versions_hash += hash;

  meter_.add(*next);
  meter_.end_life(before);
  meter_.begin_life(*next);
  const bool was_live = !before.tombstone();

  const lease_id from = before.lease();
  const lease_id to = parts.lease;
  changes_.push_back(parts.mod, r, superseded::by(r.key(), before, *next, hash), hash);
  if (was_live) {
    --changed_.keys;
    changed_.bytes -= r.key().size() + before.size();
  }
  ++changed_.keys;
  changed_.bytes += r.key().size() + parts.value.size();
  copies_.subtract(r);
  r.push(std::move(next));
  copies_.add(r);
  if (from != to) {
    if (to) ++changed_.attached;
    if (from) --changed_.attached;
    leases_.move(r, from, to, c.main);
  }
  if (was_live) return;
  copies_.note(r, tree_);
  tree_.became_live(at ? *at : tree_.lower_bound(r.key()));
}

void store::write_tombstone(record& r, change& c, std::optional<key_tree::iterator> at) {
  const version& before = r.newest();
  const std::uint32_t sub = c.subs++;
  const deletion_hashes hashes = before.hashes_of_deletion(r.key(), c.main, sub);
  changed_.versions_hash += hashes.tombstone;
  meter_.end_life(before);
  changes_.push_back(c.main, r, superseded::by_deletion(r.key(), before.size(), hashes), hashes.tombstone);
  --changed_.keys;
  changed_.bytes -= r.key().size() + before.size();
  copies_.subtract(r);
  r.push_tombstone(pages(), c.main, sub);
  copies_.add(r);
  if (const lease_id from = before.lease()) {
    --changed_.attached;
    leases_.move(r, from, {}, c.main);
  }
  copies_.note(r, tree_);
  tree_.became_dead(at ? *at : tree_.lower_bound(r.key()));
}

/// Removes all versions that the compaction hides from the hash, without visiting them.
void store::forget_up_to(revision floor) {
  const superseded sum = changes_.total_before(changes_.first_from(floor.next()));
  now_.versions_hash -= sum.hash - forgotten_sum_.hash;
  changed_ = now_;
  forgotten_sum_ = sum;
  if (retained() == compacted_) return;
  const superseded released = changes_.total_before(changes_.first_from(retained_from_.next()));
  if (forgotten_sum_.bytes - released.bytes > retained_bytes_max_)
    retained_from_ = changes_.at(changes_.reaching(forgotten_sum_.bytes - retained_bytes_max_));
}

void store::retain_history(revision from, std::uint64_t bytes_max) {
  retained_from_ = bytes_max == 0 ? revision(UINT64_MAX) : std::max(from, retained());
  retained_bytes_max_ = bytes_max;
}

void store::begin_moving(page_heap::pass p) {
  QUORUMD_INVARIANT(!is_moving(), "a pass begins after the last one has ended");
  mover_ = std::make_unique<page_mover>(*this, std::move(p));
}

bool store::move_step(std::size_t visits_max) {
  if (!is_moving() || busy()) return false;
  const bool has_worked = mover_->step(visits_max);
  if (mover_->is_done()) mover_.reset();
  return has_worked;
}

void store::forget(const version& v) {
  meter_.remove(v);
  if (is_moving()) mover_->forget(v);
}

void store::discard_value(std::string_view key) {
  record* const r = index_.find(key);
  if (r == nullptr || r->size() != 1) return;
  for (snapshot_cursor* const c : cursors_) c->spare_oldest(*r);
  const version_parts parts = r->newest().parts({});
  meter_.end_life(r->newest());
  forget(r->newest());
  r->pop_newest();
  r->push(version::make(pages(), parts, 0));
}

/// Removes the record from the store.
void store::remove(record& r) {
  key_bytes_ -= r.key().size();
  index_.erase(r);
  tree_.erase(r);
  record::destroyer()(&r);
}

std::optional<revision> store::due_compaction(bool counts_revisions, std::uint64_t bytes_max) const {
  if (!settings_ || is_outline_) return std::nullopt;
  revision due = compacted_;
  const std::uint64_t keep = counts_revisions ? settings_->keep_revisions : 0;
  const std::uint64_t kept = current_ - compacted_;
  if (keep != 0 && kept > keep && kept - keep > std::max(keep / 10, options_.compaction_slack)) due = current_ - keep;
  const std::uint64_t most = std::min(settings_->history_bytes_max, bytes_max);
  if (history_bytes() > most) due = std::max(due, history(*this).compaction_to(most - most / 10));
  return due == compacted_ ? std::nullopt : std::optional(due);
}

/// The meter also counts compacted versions that are still held. So it is scaled to the history that can be read.
packing_savings store::savings() const {
  const std::uint64_t held = key_bytes_ + meter_.value_bytes();
  const std::uint64_t held_history = held - std::min(held, now_.bytes);
  const std::uint64_t history = history_bytes();
  std::int64_t saved = meter_.saved_bytes() - meter_.saved_live_bytes();
  if (saved != 0 && held_history > history)
    saved = static_cast<std::int64_t>(static_cast<double>(saved) * static_cast<double>(history) /
                                      static_cast<double>(held_history));
  // The meter is ahead of both figures while a command is half applied.
  return {.live_bytes = std::min(meter_.saved_live_bytes(), static_cast<std::int64_t>(now_.bytes)),
          .history_bytes = std::min(saved, static_cast<std::int64_t>(history))};
}

std::uint64_t store::content_hash() const {
  return content_hash(now_.versions_hash, sessions_.hash(), leases_.hash(), accounts_.hash());
}

std::uint64_t store::content_hash(std::uint64_t versions, std::uint64_t sessions, std::uint64_t leases,
                                  std::uint64_t accounts) const {
  const kv::settings s = settings_.value_or(kv::settings{0, 0, 0, 0});
  const std::uint64_t parts[] = {
      versions, current_.value(), compacted_.value(), s.keep_revisions, s.history_bytes_max, s.quota_bytes, level_,
      sessions, leases,           s.keep_for_ms,      accounts};
  // Omits settings that older versions do not know, as long as they are not used. So the hash stays the same.
  const std::size_t known = accounts != 0                  ? 11
                            : s.keep_for_ms != 0           ? 10
                            : leases != 0                  ? 9
                            : level_ != 0 || sessions != 0 ? 8
                            : settings_                    ? 6
                                                           : 3;
  return hash_of(std::span(parts).first(known)) + standby_.hash();
}

std::uint64_t store::keys_hash(revision at) const {
  QUORUMD_INVARIANT(compacted_ <= at && at <= current_, "only a readable revision has a hash");
  const auto after = [this](revision r) { return changes_.written_from(changes_.first_from(r.next())); };
  const std::uint64_t parts[] = {now_.versions_hash - (after(at) - after(current_)), at.value(), compacted_.value()};
  return hash_of(parts);
}

std::uint64_t store::recompute_content_hash() const {
  std::uint64_t sum = 0;
  for (key_tree::iterator r = tree_.begin(); r != tree_.end(); ++r)
    for (std::size_t i = r->first_readable(compacted_), n = r->up_to(current_); i < n; ++i)
      sum += version_hash(r->key(), (*r)[i].parts(value_view((*r)[i])));
  return content_hash(sum, sessions_.recompute_hash(), leases_.recompute_hash(), accounts_.recompute_hash());
}

} // namespace quorumd::kv
