#include "daemon/node/hotstuff/member_rules.hpp"

#include "daemon/kv/quota.hpp"
#include "daemon/ledger/batch_body.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/leases/lease_answers.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

using holding_kind = ledger::holdings::kind;

ledger::holdings::key holding_of(lease_id id) {
  return {holding_kind::lease, id.value()};
}

ledger::holdings::key holding_of(session_id id) {
  return {holding_kind::session, id.value()};
}

/// A put that keeps the value copies it. That takes memory which the size of the log does not show.
constexpr std::size_t copied_bytes_max = std::size_t{64} * 1024;
constexpr std::size_t given_up_max = 4;
/// A site writes a mark with its deletions, also when the quota is reached.
constexpr std::uint64_t marks_above_quota = std::uint64_t{16} * 1024 * 1024;
constexpr std::uint64_t marks_above_own_quota = std::uint64_t{16} * 1024;

/// Whether the command may visit many keys without changing them.
bool may_visit_many(const kv::command& c) {
  const auto* d = std::get_if<kv::delete_range>(&c);
  return std::holds_alternative<kv::txn>(c) || (d != nullptr && d->prev_kv);
}

bool any_put(const kv::command& c, const auto& is) {
  if (const auto* p = std::get_if<kv::put>(&c)) return is(*p);
  const auto* t = std::get_if<kv::txn>(&c);
  return t != nullptr && ledger::any_operation(*t, [&](const kv::operation& o) {
           const auto* p = std::get_if<kv::put>(&o.what);
           return p != nullptr && is(*p);
         });
}

command_rules::refusal foreign_lease() {
  return {request_errc::denied, "permission denied: another member has granted this lease"};
}

} // namespace

bool is_full_with(const kv::store& store, std::uint64_t quota_bytes, std::uint64_t history_bytes) {
  const std::uint64_t live_bytes = store.stored_bytes() - store.history_bytes();
  return kv::quota_use{quota_bytes, live_bytes + history_bytes, history_bytes, store.keys()}.is_full();
}

void member_rules::begin_block(std::shared_ptr<const ledger::charter> rights) {
  rights_ = std::move(rights);
  sessions_max_ = kv::sessions_max / rights_->members.size();
  counted_ = state_.store().current();
  spent_.clear();
}

void member_rules::begin_batch(const hotstuff::batch& b) {
  member_ = rights_->find(b.origin);
  now_ms_ = std::max(ledger_->book.time_ms(), b.clock_ms);
}

bool member_rules::is_foreign(lease_id id) const {
  const auto* h = id ? ledger_->held.find(holding_of(id)) : nullptr;
  return h != nullptr && h->owner != member_->id();
}

bool member_rules::owns(session_id id) const {
  const auto* h = ledger_->held.find(holding_of(id));
  return h != nullptr && h->owner == member_->id();
}

std::optional<kv::errc> member_rules::objection_to(const kv::command& c) {
  const auto unless = [](bool allowed, kv::errc why) { return allowed ? std::nullopt : std::optional(why); };
  const auto has = [&](holding_kind k) { return ledger_->held.count(member_->id(), k); };
  using enum kv::errc;
  if (any_put(c, [this](const kv::put& p) { return is_foreign(p.lease); })) return permission_denied;
  if (const auto* r = std::get_if<kv::revoke_lease>(&c)) return unless(!is_foreign(r->id), permission_denied);
  if (const auto* s = std::get_if<kv::close_session>(&c)) return unless(owns(s->session), session_unknown);
  if (std::holds_alternative<kv::open_session>(c) && has(holding_kind::session) >= sessions_max_) {
    // A session that is given up keeps its place until the block ends.
    return unless(now_ms_ >= kv::session_kept_ms_least && spent_[member_->id()].sessions_given_up++ < given_up_max &&
                      ledger_->held.give_up_session(member_->id(), now_ms_ - kv::session_kept_ms_least),
                  too_many_sessions);
  }
  if (std::holds_alternative<kv::grant_lease>(c))
    return unless(has(holding_kind::lease) < kv::leases_max / hotstuff::members_max, too_many_leases);
  return std::nullopt;
}

std::optional<command_rules::refusal> member_rules::charge(const kv::command& c) {
  effort& spent = spent_[member_->id()];
  if (may_visit_many(c) && spent.visits >= kv::txn_visits_max)
    return refusal{request_errc::overloaded, "this member's requests have visited a million keys in one block"};
  std::size_t copies = 0;
  const bool is_too_much = any_put(c, [&](const kv::put& p) {
    if (!p.ignore_value) return false;
    if (const auto found = state_.store().range({.key = p.key}); found && !found->kvs.empty())
      copies += found->kvs.front().value.size();
    return copies > copied_bytes_max;
  });
  if (is_too_much)
    return refusal{request_errc::refused,
                   "a HotStuff cluster does not offer puts that keep more than 64 KiB of values: send the values"};
  if (spent.copied_bytes + copies > copied_bytes_max)
    return refusal{request_errc::overloaded, "this member's puts have kept 64 KiB of values in one block"};
  spent.copied_bytes += copies;
  return std::nullopt;
}

std::optional<command_rules::refusal> member_rules::check_quota(const kv::command& c) const {
  const kv::store& store = state_.store();
  const std::uint64_t quota_bytes = store.settings()->quota_bytes;
  // The end of the block compacts the history that is in the way.
  const std::uint64_t history_bytes = rights_->level >= ledger::quota_level ? 0 : store.history_bytes();
  const auto exceeds = [&](std::uint64_t bytes) { return is_full_with(store, bytes, history_bytes); };
  if (!exceeds(quota_bytes)) return std::nullopt;
  if (!may_grow(c) && !(exceeds(quota_bytes + marks_above_quota) && any_put(c, [](const kv::put&) { return true; })))
    return std::nullopt;
  return refusal{request_errc::no_space, std::format("the store has reached the charter's quota of {} bytes. Delete "
                                                     "keys, or approve a charter with a larger quota",
                                                     quota_bytes)};
}

std::optional<command_rules::refusal> member_rules::check_own_quota(const kv::command& c) const {
  if (member_->quota_bytes == 0) return std::nullopt;
  const std::uint64_t growth = ledger_->used.growth(c, member_->id(), state_.store(), *rights_);
  const std::uint64_t used = ledger_->used_by(member_->id());
  if (growth == 0 || used + growth <= member_->quota_bytes) return std::nullopt;
  if (!may_grow(c) && used + growth - member_->quota_bytes <= marks_above_own_quota) return std::nullopt;
  return refusal{request_errc::no_space,
                 std::format("{} uses {} bytes of its quota of {}, and the request needs {} more. Delete keys that it "
                             "has written, or approve a charter with a larger quota",
                             member_->name, used, member_->quota_bytes, growth)};
}

std::optional<command_rules::ruling> member_rules::before(log_index at, kv::logged_command& c, bool awaited) {
  if (member_ == nullptr) return std::nullopt;
  if (const auto* q = std::get_if<kv::lease_question>(&c.what))
    return q->what == kv::lease_question::kind::renew && is_foreign(q->id) ? ruling(foreign_lease())
                                                                           : answer(*q, awaited);
  const kv::store& store = state_.store();
  repeats_ = false;
  if (c.call) {
    if (!owns(c.call.session)) return kv::result<kv::reply>(kv::error(kv::errc::session_unknown));
    ledger_->held.renew(holding_of(c.call.session), now_ms_);
    repeats_ = store.sessions().known(c.call).has_value();
    if (repeats_) return std::nullopt;
  }
  if (!ledger::may_write(*member_, c.what))
    return refusal{request_errc::denied, std::format("permission denied: the charter does not let {} write these keys. "
                                                     "'quorumd charter show' lists its prefixes",
                                                     member_->name)};
  const std::optional<kv::errc> why = objection_to(c.what);
  if (why == kv::errc::permission_denied) return foreign_lease();
  if (why) return kv::result<kv::reply>(kv::error(*why));
  if (auto no = check_own_quota(c.what)) return std::move(*no);
  if (auto no = check_quota(c.what)) return std::move(*no);
  if (auto no = charge(c.what)) return std::move(*no);
  if (auto* g = std::get_if<kv::grant_lease>(&c.what); g != nullptr && !g->id) g->id = derive_lease_id(at);
  return std::nullopt;
}

/// It differs between clusters, and no member can take it first.
lease_id member_rules::derive_lease_id(log_index at) const {
  lease_id id(load_le<std::uint64_t>(ledger_->book.chain().data()));
  do id = lease_id(kv::hash_of(std::array{id.value(), at.value()}) >> 1U);
  while (!id || state_.store().leases().contains(id));
  return id;
}

void member_rules::after(const kv::logged_command& c, const kv::result<kv::reply>& r) {
  const kv::store& store = state_.store();
  if (rights_ && rights_->level >= ledger::quota_level && std::exchange(counted_, store.current()) != store.current())
    ledger_->used.count_revision(member_ != nullptr ? member_->id() : node_id(), store, *rights_);
  if (member_ == nullptr || repeats_) return;
  // A command with too large an answer has been undone, and nothing shows how much it had changed.
  const auto* const t = std::get_if<kv::txn>(&c.what);
  const bool has_only_read = rights_->level >= ledger::pledge_level && t != nullptr && kv::only_reads(*t);
  const bool was_undone = !r && r.error().code() == kv::errc::reply_too_large && !has_only_read;
  if (may_visit_many(c.what)) spent_[member_->id()].visits += was_undone ? kv::txn_visits_max : store.counted_visits();
  if (!r) return;
  ledger::holdings& held = ledger_->held;
  const auto hold = [&](auto id, std::uint64_t span_ms) {
    held.add(holding_of(id), {member_->id(), span_ms, now_ms_ + span_ms});
  };
  if (const auto* g = std::get_if<kv::grant_lease_reply>(&r->body))
    hold(g->id, static_cast<std::uint64_t>(g->ttl_s) * 1000);
  if (const auto* s = std::get_if<kv::open_session_reply>(&r->body))
    hold(s->session, std::get<kv::open_session>(c.what).idle_ms_max);
  if (const auto* l = std::get_if<kv::revoke_lease>(&c.what)) held.erase(holding_of(l->id));
  if (const auto* s = std::get_if<kv::close_session>(&c.what)) held.erase(holding_of(s->session));
}

kv::result<kv::reply> member_rules::answer(const kv::lease_question& q, bool awaited) {
  const kv::store& store = state_.store();
  if (q.what == kv::lease_question::kind::list) return awaited ? list_leases(store, q, {}) : kv::reply();
  const auto l = store.leases().find(q.id);
  const auto* const held = ledger_->held.find(holding_of(q.id)); // a false snapshot may lack it
  if (!l || held == nullptr)
    return kv::reply{.revision = store.current(), .body = kv::lease_answer{.id = q.id, .ttl_s = -1}};
  if (q.what == kv::lease_question::kind::time) {
    const std::uint64_t until_ms = held->until_ms;
    const auto left_s = static_cast<std::int64_t>((until_ms - std::min(until_ms, now_ms_)) / 1000);
    return awaited ? tell_lease(store, *l, q, std::min(left_s, l->ttl_s)) : kv::reply();
  }
  ledger_->held.renew(holding_of(q.id), now_ms_);
  return tell_lease(store, *l, {}, l->ttl_s);
}

} // namespace quorumd::node
