#include "daemon/node/keyspace/accounts/rights_gate.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <chrono>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

/// How long a request waits for a newer state, if this member can also decide by its own.
constexpr auto brief_wait = std::chrono::seconds(1);
/// A command that this member let in is applied, or has failed, within about this time.
constexpr auto command_time = std::chrono::seconds(5);

} // namespace

rights_gate::rights_gate(const keyspace_context& c, access_guard& guard)
    : context_(c)
    , guard_(guard)
    , unready_(read_barrier::failure::ends_one, context_.entry)
    , strict_(read_barrier::failure::ends_one, context_.entry)
    , briefly_(read_barrier::failure::ends_earlier, context_.entry) {}

bool rights_gate::is_late(const credentials_ref& by) const {
  if (!by || by->how != kv::caller::kind::token ||
      by->token_at <= context_.state.applied() + context_.state.index_offset())
    return false;
  const auto known = guard_.store().accounts().recognise(by->view());
  return !known && known.error().code() == kv::errc::token_unknown;
}

// --- actions ---

/// Operators must see why a member is not ready. So it tells its administrators who the members are, and a new founder
/// without a leader tells everybody, as a witness does.
bool rights_gate::needs_state(const action_request& r) const {
  const bool by_member = caller_of(r.by).how == kv::caller::kind::member;
  switch (r.what) {
  case kv::action::see_health:
  case kv::action::log_in:
  case kv::action::join_cluster:
    return false;
  case kv::action::see_cluster:
    return !by_member && (!context_.ready.is_new_founder() || context_.log.has_leader());
  case kv::action::change_cluster:
    return !by_member;
  default:
    return true;
  }
}

void rights_gate::judge(action_request r, receiver then) {
  const bool is_early = (!context_.ready.holds() || !unready_.empty()) && needs_state(r);
  if (!r.linearizable && !is_early) return judge_soon(std::move(r), std::move(then));
  auto go_on = [this, r, then = std::move(then)](request_errc why) mutable {
    if (why != request_errc::none) return then({.undecided = why});
    judge_soon(r, std::move(then));
  };
  (r.linearizable ? strict_ : unready_).add(std::move(go_on), r.deadline, r.to);
}

void rights_gate::judge_soon(action_request r, receiver then) {
  // This member may have yet to apply the last change of the rights or of the members.
  const bool may_lag = r.what == kv::action::change_cluster && !context_.log.leads_and_is_current();
  const bool follows_others = r.by && r.by->how == kv::caller::kind::token && !briefly_.empty();
  if (!context_.log.has_leader() || !(may_lag || follows_others || is_late(r.by))) return then(decide(r));
  briefly_.add([this, r = std::move(r), then = std::move(then)](request_errc) { then(decide(r)); },
               context_.loop.now() + brief_wait);
}

verdict rights_gate::decide(const action_request& r) {
  const auto allowed = guard_.check(r.by, r.what);
  return allowed ? verdict{} : verdict{.refusal = allowed.error()};
}

void rights_gate::when_current(read_barrier::work w, coro::time_point deadline, const reply_to& to) {
  if (context_.log.leads_and_is_current()) return w(request_errc::none);
  strict_.add(std::move(w), deadline, to);
}

void rights_gate::open() {
  if (!unready_.empty()) context_.entry.later([this] { unready_.clear(request_errc::none); });
}

void rights_gate::end() {
  for (read_barrier* waits : {&unready_, &strict_, &briefly_}) waits->clear(request_errc::shutting_down);
}

// --- writes ---

bool rights_gate::passes(write_request& r) {
  if (!guard_.store().accounts().enabled() || r.question) return true;
  const auto c = kv::decode_command(std::as_const(r.command).payload());
  if (!c) return true; // the write path refuses it
  const std::string_view token = c->by.how == kv::caller::kind::token ? c->by.name : std::string_view();
  const bool follows_others = !token.empty() && !lets_in_ && waiting_by_token_.contains(token);
  if (follows_others || !guard_.store().allows(c->by, &c->what)) {
    decide_when_current(std::move(r), std::string(token));
    return false;
  }
  const auto full = beyond_guests_share(*c);
  if (full) context_.sinks.wrote(r.to, *full);
  return !full;
}

/// This member may lag, even if it believes that it leads. So only a current state refuses.
void rights_gate::decide_when_current(write_request r, std::string token) {
  const auto counted = waiting_by_token_.try_emplace(std::move(token)).first;
  ++counted->second;
  const coro::time_point deadline = std::min(r.deadline, r.leader_by);
  const reply_to to = r.to;
  auto decide_again = [this, held = std::move(r), counted](request_errc why) mutable {
    if (--counted->second == 0) waiting_by_token_.erase(counted);
    if (why != request_errc::none) return context_.sinks.failed(held.to, why);
    const auto c = kv::decode_command(std::as_const(held.command).payload());
    const auto allowed = guard_.check(c->by, held.by ? std::string_view(held.by->from) : "", &c->what);
    if (!allowed) return context_.sinks.wrote(held.to, allowed.error());
    lets_in_ = true;
    context_.entry.admit(std::move(held));
    lets_in_ = false;
  };
  strict_.add(std::move(decide_again), deadline, to);
}

/// Sessions and leases need only a user. Users without a role get them only while half of the table is free.
std::optional<kv::error> rights_gate::beyond_guests_share(const kv::logged_command& c) {
  const bool opens = std::holds_alternative<kv::open_session>(c.what);
  if ((!opens && !std::holds_alternative<kv::grant_lease>(c.what)) || !guard_.is_guest(c.by)) return std::nullopt;
  const kv::store& s = guard_.store();
  if (!opens)
    return s.leases().size() < kv::leases_max / 2 ? std::nullopt : std::optional(kv::error(kv::errc::too_many_leases));
  if (context_.loop.now() - counted_since_ >= command_time) {
    counted_since_ = context_.loop.now();
    guest_sessions_ = 0;
  }
  if (s.sessions().size() + guest_sessions_ >= kv::sessions_max / 2) return kv::error(kv::errc::too_many_sessions);
  ++guest_sessions_;
  return std::nullopt;
}

} // namespace quorumd::node
