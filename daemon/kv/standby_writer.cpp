#include "daemon/kv/standby_writer.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/key_ranges.hpp"
#include "daemon/kv/snapshot.hpp"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <array>
#include <utility>
#include <variant>

namespace quorumd::kv {
namespace {

/// A read does not tell the place of a change within its revision. Copied keys get places that no change has, because
/// etcd's snapshots need each place once.
constexpr std::uint32_t first_copied_sub = std::uint32_t{1} << 31;

/// The puts of one revision come from one request, and etcd advises against more than 10 MiB.
constexpr std::uint64_t staged_puts_bytes_max = std::uint64_t{32} << 20;

/// A user is known by the entry that added it. Users of one step need more numbers, and no log reaches these.
log_index first_user_of(log_index step) {
  return log_index((std::uint64_t{1} << 61) + (hash_of(std::array{step.value()}) >> 4));
}

} // namespace

bool is_refused_by_standby(const command& c, const caller& by) {
  const bool is_administrator = by.how == caller::kind::member;
  if (const auto* k = std::get_if<compact>(&c)) return !k->automatic && !is_administrator;
  if (std::holds_alternative<auth_command>(c)) return !is_members_own(c) && !is_administrator;
  return std::holds_alternative<put>(c) || std::holds_alternative<delete_range>(c) || std::holds_alternative<txn>(c) ||
         std::holds_alternative<grant_lease>(c) || std::holds_alternative<revoke_lease>(c) ||
         std::holds_alternative<expire_lease>(c);
}

reply describe_standby(const store& s, step_outcome outcome) {
  return {s.current(), standby_answer{.outcome = outcome,
                                      .head = std::make_shared<const standby_head>(s.standby().head()),
                                      .compacted = s.compacted(),
                                      .keys = s.keys()}};
}

sliced<result<reply>> standby_writer::apply(store& s, const standby_step& step) {
  if (s.call_) co_return error(errc::invalid_option); // the sequence does what a session would
  standby_writer writer(s);
  if (step.after && *step.after != s.standby_.head().sequence) co_return describe_standby(s, step_outcome::outdated);
  const bool may_begin =
      std::holds_alternative<steps::begin_copy>(step.what) || std::holds_alternative<steps::fence>(step.what);
  if (!s.standby_.is_active() && !may_begin) co_return describe_standby(s, step_outcome::misplaced);
  running one = std::visit([&writer](const auto& each) { return writer.run(each); }, step.what);
  const step_outcome outcome = co_await std::move(one);
  if (outcome == step_outcome::applied && !std::holds_alternative<steps::request>(step.what)) {
    s.standby_.support();
    ++s.standby_.head_to_change().sequence;
    if (step.report) s.standby_.head_to_change().report = *step.report;
  }
  co_return describe_standby(s, outcome);
}

// --- the copy ---

standby_writer::running standby_writer::run(const steps::begin_copy& b) {
  const bool has_keys = store_.keys() != 0;
  if (b.at < store_.current_ || (has_keys && (!state_.is_active() || b.at == store_.current_)))
    co_return step_outcome::misplaced;
  if (has_keys) {
    start_revision(b.at);
    const delete_range all{.key = no_end, .range_end = no_end};
    delete_range_reply deleted;
    const bool well = co_await store_.run(all, deleted, *store_.state_);
    QUORUMD_INVARIANT(well, "a deletion without previous values has a small answer");
    store_.complete(store_.making_);
  }
  if (state_.is_active()) store_.timelines_.replace_past(b.at); // its source may have lost writes
  standby_head& head = state_.head_to_change();
  head.phase = standby_phase::copying;
  head.copied_to.clear();
  head.copied_keys = 0;
  end_changes(b.at);
  co_return step_outcome::applied;
}

step_outcome standby_writer::check(const steps::copy_keys& c) const {
  const standby_head& head = state_.head();
  if (!state_.is_copying() || c.records.size() >= first_copied_sub - head.copied_keys) return step_outcome::misplaced;
  for (const source_record* before = nullptr; const source_record& r : c.records) {
    if (before != nullptr ? r.key <= before->key : r.key < head.copied_to) return step_outcome::misplaced;
    if (r.deletion() || r.mod > store_.current_ || !are_sound_numbers(r.create, r.mod, r.version))
      return step_outcome::differs;
    if (r.lease && !store_.leases_.contains(r.lease)) return step_outcome::lacks_lease;
    before = &r;
  }
  return step_outcome::applied;
}

standby_writer::running standby_writer::run(const steps::copy_keys& c) {
  if (const step_outcome checked = check(c); checked != step_outcome::applied) co_return checked;
  standby_head& head = state_.head_to_change();
  if (head.copied_to.empty()) co_await free_history();
  state_.drop_staged();
  if (!c.records.empty()) {
    for (snapshot_cursor* const cursor : store_.cursors_) cursor->ignore_from(c.records.front().key);
    for (const source_record& r : c.records) insert(r);
    store_.changed_ = store_.now_;
    head.copied_to = std::string(c.records.back().key) + '\0';
  }
  if (c.is_last) {
    head.phase = standby_phase::following;
    head.copied_to.clear();
  }
  co_return step_outcome::applied;
}

/// A copied key may be older than the versions that an earlier copy left of it, so those must be gone. Readers that
/// began before keep them for a short while, and new ones are refused.
sliced<bool> standby_writer::free_history() {
  work& slice = store_.state_->work;
  for (const change_log& changes = store_.changes_; !changes.empty();) {
    const bool is_pinned = !store_.pinned_floors_.empty() && *store_.pinned_floors_.begin() < store_.compacted_;
    if (!slice.spend() || is_pinned) {
      co_await slice.pause();
      if (is_pinned || changes.empty()) continue;
    }
    store_.compactor_.free_oldest();
  }
  QUORUMD_INVARIANT(store_.tree_.begin() == store_.tree_.end(), "a store without keys and changes has no records");
  co_return true;
}

/// The version has no change in the history, like one that a compaction has left.
void standby_writer::insert(const source_record& r) {
  const store::placed place = store_.record_of(r.key);
  QUORUMD_INVARIANT(place.at && place.of->size() == 0, "a standby has no record of a key that it has yet to copy");
  const version_parts parts{.value = r.value,
                            .create = r.create,
                            .mod = r.mod,
                            .sub = first_copied_sub + state_.head_to_change().copied_keys++,
                            .number = r.version,
                            .lease = r.lease};
  const std::uint64_t hash = version_hash(r.key, parts);
  version::owner made = store_.packer_.make(
      parts, hash, {.tree = store_.tree_, .of = *place.of, .at = place.at, .rights = store_.accounts_});
  store_.meter_.add(*made);
  store_.meter_.begin_life(*made);
  place.of->push(std::move(made));
  store_.now_.versions_hash += hash;
  ++store_.now_.keys;
  store_.now_.bytes += r.key.size() + r.value.size();
  if (r.lease) {
    store_.leases_.attach(*place.of, r.lease);
    ++store_.now_.attached;
  }
  store_.copies_.add(*place.of);
  store_.copies_.note(*place.of, store_.tree_);
  store_.tree_.became_live(*place.at);
}

// --- changes ---

standby_writer::newest standby_writer::newest_of(std::string_view key) const {
  const record* const r = store_.index_.find(key);
  return r == nullptr ? newest() : newest{r->newest().create(), r->newest().mod, r->newest().number()};
}

step_outcome standby_writer::check_change(const source_record& r, const newest& before) const {
  const bool existed = before.version != 0;
  const bool continues = r.deletion()
                             ? existed && r == source_record{.key = r.key, .mod = r.mod}
                             : r.version == before.version + 1 && r.create == (existed ? before.create : r.mod);
  if (!continues || r.mod <= before.mod) return step_outcome::differs;
  return r.lease && !store_.leases_.contains(r.lease) ? step_outcome::lacks_lease : step_outcome::applied;
}

/// A whole standby skips no revision, so an event that the source has lost cannot go unnoticed.
step_outcome standby_writer::check(const steps::replay& r) const {
  absl::flat_hash_map<std::string_view, newest> changed; // never iterated
  revision last = store_.current_;
  for (const source_record& one : r.records) {
    const bool is_in_place = state_.is_copying() ? one.key < state_.head().copied_to : one.mod <= last.next();
    if (!is_in_place || one.mod < last || one.mod == store_.current_) return step_outcome::misplaced;
    last = one.mod;
    const auto [before, is_first] = changed.try_emplace(one.key);
    if (is_first) before->second = newest_of(one.key);
    if (const step_outcome checked = check_change(one, before->second); checked != step_outcome::applied)
      return checked;
    before->second = {one.create, one.mod, one.version};
  }
  return (state_.is_copying() ? r.through >= last : r.through == last) ? step_outcome::applied
                                                                       : step_outcome::misplaced;
}

standby_writer::running standby_writer::run(const steps::replay& r) {
  if (const step_outcome checked = check(r); checked != step_outcome::applied) co_return checked;
  for (auto one = r.records.begin(); one != r.records.end();) {
    start_revision(one->mod);
    for (; one != r.records.end() && one->mod == store_.making_.main; ++one) write(*one);
    store_.complete(store_.making_);
  }
  end_changes(r.through);
  co_return step_outcome::applied;
}

standby_writer::running standby_writer::run(const steps::stage& s) {
  if (!state_.may_stage(s.records, store_.current_)) co_return step_outcome::misplaced;
  // A full store takes deletions too, so the quota does not bound them. They are smaller than their keys' records.
  const std::uint64_t staged = state_.staged_bytes();
  if (staged > store_.stored_bytes() - staged + staged_puts_bytes_max) co_return step_outcome::misplaced;
  state_.stage(s.records);
  co_return step_outcome::applied;
}

standby_writer::running standby_writer::run(const steps::commit&) {
  const revision at = state_.staged_at();
  if (!at) co_return step_outcome::misplaced;
  work& slice = store_.state_->work;
  start_revision(at);
  for (const std::shared_ptr<const staged_part>& part : state_.staged()) {
    for (const source_record& r : part->records()) {
      if (!slice.spend()) co_await slice.pause();
      if (const step_outcome checked = check_change(r, newest_of(r.key)); checked != step_outcome::applied) {
        co_await store_.undo(*store_.state_);
        co_return checked;
      }
      write(r);
      slice.charge(r.value.size());
    }
  }
  store_.complete(store_.making_);
  end_changes(at);
  co_return step_outcome::applied;
}

void standby_writer::start_revision(revision at) {
  QUORUMD_INVARIANT(at > store_.current_, "the revisions of a store only grow");
  store_.start_change();
  store_.making_.main = at;
}

void standby_writer::write(const source_record& r) {
  const store::placed place = store_.record_of(r.key);
  ++(r.deletion() ? store_.operations_.deletions : store_.operations_.puts);
  if (r.deletion()) return store_.write_tombstone(*place.of, store_.making_, place.at);
  store_.write(*place.of, {.value = r.value, .create = r.create, .number = r.version, .lease = r.lease}, store_.making_,
               place.at);
}

void standby_writer::end_changes(revision through) {
  state_.drop_staged();
  store_.current_ = through;
  if (state_.is_copying()) hide_history();
}

/// Compacts up to the current revision, and ends the watches that would need its changes.
void standby_writer::hide_history() {
  store_.retained_from_ = std::max(store_.retained_from_, store_.current_);
  store_.compacted_ = store_.current_;
  store_.forget_up_to(store_.current_);
  store_.history_from_ = store_.current_.next();
}

standby_writer::running standby_writer::run(const steps::compact& c) {
  if (c.to > store_.current_) co_return step_outcome::misplaced;
  if (c.to > store_.compacted_by_clients_) store_.start(compact{.revision = c.to});
  co_return step_outcome::applied;
}

// --- leases and users ---

standby_writer::running standby_writer::run(const steps::set_leases& s) {
  leases& all = store_.leases_;
  const auto is_new = [&all](const source_lease& l) { return l.ttl_s > 0 && !all.contains(l.id); };
  if (all.size() + static_cast<std::size_t>(std::ranges::count_if(s.leases, is_new)) > leases_max)
    co_return step_outcome::misplaced;
  for (const source_lease& l : s.leases) {
    if (is_new(l))
      (void)all.grant(store_.beginning_, {.id = l.id, .ttl_s = l.ttl_s});
    else if (l.ttl_s > 0)
      all.set_ttl(l.id, l.ttl_s);
    else if (all.contains(l.id) && all.first_key(l.id) == nullptr)
      all.end(l.id);
  }
  co_return step_outcome::applied;
}

standby_writer::running standby_writer::run(const steps::set_accounts& s) {
  work& slice = store_.state_->work;
  accounts made;
  for (log_index id = first_user_of(store_.beginning_); const auth_command& c : s.commands) {
    if (!slice.spend()) co_await slice.pause();
    id = id.next();
    const auto* const added = std::get_if<add_user>(&c.what);
    const accounts::user* const known = added != nullptr ? store_.accounts_.find_user(added->name) : nullptr;
    const bool stays = known != nullptr && known->password == added->password; // with its tokens and watches
    if (!made.apply(stays ? known->added : id, store_.sessions_.now_ms(), c)) co_return step_outcome::differs;
  }
  store_.accounts_.replace(std::move(made));
  co_return step_outcome::applied;
}

// --- promotion ---

standby_writer::running standby_writer::run(const steps::note&) {
  co_return step_outcome::applied;
}

standby_writer::running standby_writer::run(const steps::fence&) {
  if (state_.is_copying()) co_return step_outcome::misplaced;
  state_.head_to_change().phase = standby_phase::following;
  co_return step_outcome::applied;
}

standby_writer::running standby_writer::run(const steps::open& o) {
  standby_head& head = state_.head_to_change();
  if (state_.is_copying() || (!o.is_forced && head.request != standby_request::promote) ||
      o.raise > number_max / 2 - std::min(store_.current_.value(), number_max / 2))
    co_return step_outcome::misplaced;
  state_.drop_staged();
  head.phase = standby_phase::none;
  head.request = standby_request::none;
  store_.leases_.void_checkpoints(); // their clients may have renewed them at the source
  if (o.raise != 0) {
    store_.begin_timeline({}); // the source may have made the skipped revisions
    store_.current_ = store_.current_ + o.raise;
    hide_history();
  }
  co_return step_outcome::applied;
}

standby_writer::running standby_writer::run(const steps::request& r) {
  standby_head& head = state_.head_to_change();
  if (r.from && *r.from != head.request) co_return step_outcome::outdated;
  head.request = r.to;
  co_return step_outcome::applied;
}

} // namespace quorumd::kv
