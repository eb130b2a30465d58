#include "daemon/node/hotstuff/block_runner.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/ledger/batch_body.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::size_t ends_at_once = 1024;
/// Members report their clocks at the moment of an end. If the log's time passes it by more than this, the cluster was
/// out, and the holder could not renew.
constexpr std::uint64_t outage_ms = 1000;
/// The longest time that the leases and sessions of a removed member last.
constexpr std::uint64_t removed_ms_max = 60'000;
constexpr std::uint64_t mark_every = 64;
constexpr std::size_t marks_max = 256;

proposal copy_into(chunk_arena& arena, std::span<const std::byte> payload, entry_kind kind) {
  proposal p(arena, payload.size(), kind);
  std::ranges::copy(payload, p.payload().begin());
  p.finish();
  return p;
}

/// No leader lasts, but each process of a member draws a random boot id. So its first batch begins a timeline. The low
/// bits name the member, which gets at most twice its share of the table. So Byzantine members cannot flush the table.
void note_boot(kv::store& store, const hotstuff::batch& b, std::size_t members) {
  const auto tag = static_cast<std::uint16_t>(b.origin.value());
  const kv::timeline_id id(kv::hash_of(std::array{b.origin.value(), b.boot.value()}) << 16 | tag);
  if (store.timelines().contains(id)) return;
  const auto begun = std::ranges::count(store.timelines().all(), tag,
                                        [](const kv::timeline& t) { return static_cast<std::uint16_t>(t.id.value()); });
  if (static_cast<std::size_t>(begun) * members < 2 * kv::timelines::size_max) store.begin_timeline(id);
}

} // namespace

block_runner::block_runner(applier& state, std::optional<ledger_state> ledger, std::vector<listener*> listeners)
    : state_(state)
    , ledger_(std::move(ledger))
    , listeners_(std::move(listeners))
    , rules_(state_, ledger_) {
  state_.obey(rules_);
}

void block_runner::add(proposal p) {
  last_added_ = state_.applied() + entries_.size() + 1;
  entries_.push_back(std::move(p).seal(chain_group, term(ledger_->book.last_epoch().value()), last_added_));
}

void block_runner::add(const kv::command& c, const kv::caller& by) {
  add(kv::encode_command(arena_, c, {}, by));
}

void block_runner::add_settings() {
  const ledger::charter& c = *ledger_->book.in_force();
  add(kv::raise_level{ledger::store_level});
  add(kv::configure{c.settings.keep_revisions, c.settings.history_bytes_max, c.settings.quota_bytes, 0});
}

/// An end may be far too late: the log's time may just have gone back, and a removed member may have lied.
void block_runner::begin_charter() {
  const ledger::book& book = ledger_->book;
  ledger_->held.revise([&](ledger::holdings::holding& h) {
    if (book.in_force()->find(h.owner) == nullptr) h.span_ms = std::min(h.span_ms, removed_ms_max);
    h.until_ms = std::min(h.until_ms, std::max(book.time_ms(), book.clock_of(h.owner)) + h.span_ms);
  });
  add_settings();
  if (ledger_->has_quotas()) first_->recounted.emplace();
}

/// A holding that got its end from a wrong clock begins again. The latest clock of a correct owner is after each of its
/// renewals, so no other member can shorten what those have promised.
void block_runner::shorten_holdings() {
  const ledger::book& book = ledger_->book;
  ledger_->held.revise([&](ledger::holdings::holding& h) {
    const std::uint64_t until_ms = std::max(book.time_ms(), book.clock_of(h.owner)) + h.span_ms;
    if (h.until_ms <= until_ms + ledger::setback_ms) return;
    h.until_ms = until_ms;
    h.spared = false;
  });
}

/// A full store halves its history until it has space. It keeps the history if its keys alone fill it.
void block_runner::add_compaction() {
  const kv::store& store = state_.store();
  const std::uint64_t quota_bytes = ledger_->book.in_force()->settings.quota_bytes;
  std::uint64_t kept_bytes = store.history_bytes();
  if (ledger_->has_quotas() && !is_full_with(store, quota_bytes, 0))
    while (is_full_with(store, quota_bytes, kept_bytes)) kept_bytes /= 2;
  if (const auto due = store.due_compaction(true, kept_bytes)) add(kv::compact{.revision = *due, .automatic = true});
}

void block_runner::begin_cluster() {
  kv::store& store = state_.store();
  if (ledger_->book.in_force()->level < ledger::quota_level) store.forget_timelines();
  store.begin_timeline({});
  store.times() = {};
  if (store.accounts().enabled()) add(kv::auth_command{kv::disable_auth()}, kv::the_member_itself);
  for (auto l = store.leases().next({}); l; l = store.leases().next(l->id))
    ledger_->held.add({ledger::holdings::kind::lease, l->id.value()}, {});
  for (std::optional<std::string> from = ""; from && ledger_->has_quotas();)
    from = ledger_->used.recount(*from, store, *ledger_->book.in_force());
  add_settings();
  state_.take(entries_);
}

void block_runner::push(hotstuff::block_ref b) {
  backlog_bytes_ += b->size();
  blocks_.push_back(std::move(b));
}

void block_runner::add_batch(const hotstuff::batch_ref& b) {
  if (first_->rights->level >= ledger::quota_level) note_boot(state_.store(), *b, first_->rights->members.size());
  if (b->sequence == 1)
    add(copy_into(arena_, membership::encode(b->origin, recorded_for(b->origin)), entry_kind::incarnations));
  for (listener* const l : listeners_)
    l->batch_begins(*b, state_.applied() + entries_.size() + 1, term(ledger_->book.last_epoch().value()));
  const ledger::batch_body body = ledger::parse_body(b->body).value_or(ledger::batch_body());
  for (const std::span<const std::byte> command : body.commands) add(copy_into(arena_, command, entry_kind::command));
  rules_.begin_batch(*b);
  running_ = b;
}

bool block_runner::add_ends() {
  const std::uint64_t now_ms = ledger_->book.time_ms();
  for (const ledger::holdings::key& k :
       ledger_->held.take_ended(now_ms, ends_at_once, now_ms - std::min(now_ms, outage_ms)))
    if (k.what == ledger::holdings::kind::lease)
      add(kv::revoke_lease{lease_id(k.id)});
    else
      add(kv::close_session{session_id(k.id)});
  return !entries_.empty() || ledger_->held.has_ended(now_ms);
}

bool block_runner::proceed() {
  if (blocks_.empty() || wants_snapshot_ || !state_.idle() || state_.is_loading()) return false;
  if (const hotstuff::batch_ref done = std::exchange(running_, nullptr))
    for (listener* const l : listeners_) l->batch_applied(*done);
  rules_.end_batch();
  if (!first_) {
    auto rights = ledger_->book.in_force();
    first_ = {std::move(rights), ledger_->book.take(*blocks_.front())};
    rules_.begin_block(first_->rights);
  }
  switch (first_->at) {
  case stage::batches:
    if (first_->next < first_->outcome.counted.size())
      add_batch(first_->outcome.counted[first_->next++]);
    else if (!add_ends())
      first_->at = stage::settings;
    break;
  case stage::settings:
    if (first_->outcome.set_back) shorten_holdings();
    if (first_->outcome.new_charter) begin_charter();
    first_->at = first_->recounted ? stage::usage : stage::compaction;
    break;
  case stage::usage:
    first_->recounted = ledger_->used.recount(*first_->recounted, state_.store(), *ledger_->book.in_force());
    if (!first_->recounted) first_->at = stage::compaction;
    break;
  case stage::compaction:
    add_compaction();
    first_->at = stage::end;
    break;
  case stage::end:
    finish_block();
    break;
  }
  state_.take(entries_);
  return true;
}

/// A large store waits until the log has a third of its size. Otherwise the cost of snapshots for each write would grow
/// with the store. A new member needs the snapshot of its charter.
void block_runner::finish_block() {
  QUORUMD_INVARIANT(!running_ && first_->next == first_->outcome.counted.size() && entries_.empty(),
                    "a block ends after all its commands");
  const std::uint64_t intervals = state_.store().stored_bytes() / 3 / first_->rights->snapshot_every_bytes;
  if (first_->outcome.snapshot_due) {
    wants_snapshot_ = first_->outcome.new_charter || ++ledger_->skipped_snapshots >= intervals;
    if (wants_snapshot_) ledger_->skipped_snapshots = 0;
  }
  if (!marks_.empty() && marks_.back().height.value() % mark_every != 0) marks_.pop_back();
  if (marks_.size() == marks_max) marks_.pop_front();
  marks_.push_back({ledger_->book.height(), state_.store().content_hash()});
  backlog_bytes_ -= blocks_.front()->size();
  blocks_.pop_front();
  first_.reset();
}

void block_runner::replace(ledger_state s) {
  QUORUMD_INVARIANT(!ledger_ || s.book.height() > ledger_->book.height(), "a snapshot undoes no applied block");
  ledger_ = std::move(s);
  rules_.end_batch();
  blocks_.clear();
  backlog_bytes_ = 0;
  first_.reset();
  running_.reset();
  wants_snapshot_ = false;
  marks_ = {{ledger_->book.height(), state_.store().content_hash()}};
}

} // namespace quorumd::node
