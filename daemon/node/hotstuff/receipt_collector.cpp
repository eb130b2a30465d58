#include "daemon/node/hotstuff/receipt_collector.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/ledger/batch_body.hpp"
#include "daemon/receipt/statement.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace quorumd::node {
namespace {

static_assert(client::nonce_bytes_max <= ledger::nonce_bytes_max, "an annex holds each nonce of a client");

constexpr std::string_view no_signatures =
    "the request was executed, but members with more than a third of the weight have not signed its reply in time";

receipt_answer receipt_failure(request_errc why, std::string_view detail = {}) {
  return {.error = why, .text = detail.empty() ? describe(why) : std::string(detail)};
}

} // namespace

admission::refusal receipt_collector::objection_to(const kv::command& c, std::string_view nonce) const {
  if (nonce.empty() || nonce.size() > client::nonce_bytes_max)
    return {request_errc::invalid, "a receipt needs a nonce of 1 to 64 bytes"};
  if (!receipt::is_provable(c))
    return {request_errc::invalid, "receipts are for ranges, puts, deletions and transactions"};
  if (!runner_.ledger()) return {request_errc::not_leader, "this member waits for its first snapshot"};
  if (runner_.ledger()->book.in_force()->level < ledger::pledge_level)
    return {request_errc::refused, "receipts need a charter with 'level: 10'. See 'quorumd charter next'"};
  if (const auto* t = std::get_if<kv::txn>(&c); t != nullptr && kv::only_reads(*t) && ledger::unoffered_in(c))
    return {request_errc::refused,
            "there are no receipts for a range of several keys at a revision, or sorted or compared by value"};
  return {};
}

void receipt_collector::ask(const client::receipt_request& r, const reply_to& asker, coro::time_point deadline,
                            receipt_receiver done) {
  const auto c = kv::decode_command(std::as_bytes(std::span(r.command)));
  QUORUMD_INVARIANT(c.has_value(), "the connection has checked the command");
  if (const auto no = objection_to(c->what, r.nonce)) return done(receipt_failure(no.why, no.detail));
  turn_.queues.expect(deadline);
  waiting_.add({asker, kv::encode_command(arena_, c->what), r.nonce, deadline, std::move(done)});
  start_waiting();
  turn_.wake.set();
}

void receipt_collector::start_waiting() {
  while (flight* const next = flights_.size() < ledger::batch_receipts_max ? waiting_.next() : nullptr) {
    flight f = std::move(*next);
    waiting_.spent(fair_queue<flight>::quantum, true);
    has_left(f.to) ? f.done(receipt_failure(request_errc::timeout)) : start(std::move(f));
  }
}

void receipt_collector::start(flight f) {
  const std::uint64_t ticket = next_ticket_++;
  const flight& kept = flights_.emplace(ticket, std::move(f)).first->second;
  const kv::command what = kv::decode_command(kept.command.payload())->what;
  write_request w{.to = {.sink = this, .id = ticket},
                  .deadline = kept.deadline,
                  .command = kv::encode_command(arena_, what),
                  .grows = may_grow(what),
                  .puts = count_puts(what),
                  .level = kv::needed_level(what, {})};
  if (const auto no = turn_.admitted.objection_to(w)) return failed(w.to, no.why, no.detail);
  writes_.add(std::move(w), ledger::signature_request{.ticket = ticket, .nonce = kept.nonce});
}

void receipt_collector::failed(const reply_to& to, request_errc why, std::string_view detail) {
  if (const auto f = flights_.find(to.id); f != flights_.end()) finish(f, receipt_failure(why, detail));
}

void receipt_collector::wrote(const reply_to& to, const kv::result<kv::reply>& r) {
  const auto found = flights_.find(to.id);
  if (found == flights_.end()) return;
  flight& f = found->second;
  if (!r && r.error().code() == kv::errc::reply_too_large)
    return finish(found, receipt_failure(request_errc::too_large,
                                         "the answer is too large for one receipt: ask for fewer keys at a time"));
  const wire::shared_bytes encoded = kv::encode_result(arena_, r);
  std::string outcome(reinterpret_cast<const char*>(encoded.bytes.data()), encoded.bytes.size());
  if (!r) return finish(found, {.reply = {std::move(outcome), {}}});
  auto said = signer_.sign(identity_.id, std::as_const(f.command).payload(), f.nonce, *r);
  if (!said) return finish(found, receipt_failure(request_errc::unknown, no_signatures));
  const ledger::book& book = runner_.ledger()->book;
  execution& e = f.executed.emplace(std::move(outcome), std::move(*said), book.in_force(), book.former_charters());
  f.early.insert_or_assign(identity_.id, e.said.own);
  for (const auto& [member, s] : std::exchange(f.early, {})) add_share(e, member, s);
  finish_if_proved(found);
}

void receipt_collector::take(node_id from, const receipt_share& s) {
  const auto f = flights_.find(s.ticket);
  if (f == flights_.end()) return;
  if (!f->second.executed) return (void)f->second.early.insert_or_assign(from, s.given);
  add_share(*f->second.executed, from, s.given);
  finish_if_proved(f);
}

/// A signature that does not fit is no proof against its sender: this member's own state may be the wrong one.
void receipt_collector::add_share(execution& e, node_id from, const receipt::share& s) const {
  const ledger::charter_member* const m = e.charter->find(from);
  if (m == nullptr) return;
  const auto seat = static_cast<std::size_t>(m - e.charter->members.data());
  if (std::ranges::contains(e.valid, seat, &receipt::seat_share::seat)) return;
  if (from == identity_.id || keys_.verify(m->key, e.said.covered.text_at(s.unix_ms), s.value))
    e.valid.push_back({seat, s});
}

void receipt_collector::finish_if_proved(flights::iterator f) {
  execution& e = *f->second.executed;
  hotstuff::seat_set signers;
  for (const receipt::seat_share& s : e.valid) signers.set(s.seat);
  if (!e.charter->row_with_correct(signers)) return;
  std::erase_if(e.valid, [&](const receipt::seat_share& s) { // they would only make the receipt larger
    signers[s.seat] = !e.charter->row_with_correct(hotstuff::seat_set(signers).reset(s.seat));
    return !signers[s.seat];
  });
  finish(f, {.reply = {std::move(e.outcome),
                       receipt::document_of(e.former.ancestors(), *e.charter, e.said.statement, e.valid)}});
}

void receipt_collector::finish(flights::iterator f, const receipt_answer& a) {
  const receipt_receiver done = std::move(f->second.done);
  flights_.erase(f);
  done(a);
  if (waiting_.size() != 0) turn_.wake.set();
}

/// Before its execution, a request in flight expires in the queue that holds its command.
void receipt_collector::expire(coro::time_point now) {
  waiting_.erase_if([now](const flight& f) {
    if (f.deadline <= now) f.done(receipt_failure(request_errc::timeout));
    return f.deadline <= now;
  });
  for (auto next = flights_.begin(); next != flights_.end();)
    if (const auto f = next++; f->second.executed && f->second.deadline <= now)
      finish(f, receipt_failure(request_errc::unknown, no_signatures));
}

void receipt_collector::refuse(request_errc why, std::string_view detail) {
  waiting_.erase_if([&](const flight& f) {
    f.done(receipt_failure(why, detail));
    return true;
  });
}

void receipt_collector::end() {
  refuse(request_errc::shutting_down, {});
  expire(coro::time_point::max());
}

} // namespace quorumd::node
