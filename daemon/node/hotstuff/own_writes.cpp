#include "daemon/node/hotstuff/own_writes.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/validate_command.hpp"
#include "daemon/ledger/batch_body.hpp"
#include "daemon/node/common/requests/reply_estimate.hpp"
#include "daemon/node/hotstuff/own_quota.hpp"

#include <algorithm>
#include <span>

namespace quorumd::node {
namespace {

/// A batch has at most this many bytes of commands, or one command.
constexpr std::size_t usual_batch_bytes = std::size_t{512} * 1024;
constexpr std::size_t queueing_cost = 256; // in addition to a command's bytes

std::span<const std::byte> command_in(const write_request& r) {
  return r.command.payload();
}

} // namespace

void own_writes::add(write_request r, std::optional<ledger::signature_request> signatures) {
  const auto c = kv::decode_command(command_in(r));
  if (!c) return turn_.sinks.write_failed(r.to, request_errc::invalid);
  if (const auto what = ledger::unoffered_in(c->what))
    return turn_.sinks.write_failed(r.to, request_errc::refused, ledger::describe(*what));
  if (r.level >= kv::large_level && !kv::validate(c->what))
    return turn_.sinks.write_failed(r.to, request_errc::too_large,
                                    "a HotStuff cluster takes at most 1.5 MiB and 128 operations in a request");
  if (r.grows && !wal_.accepting_puts())
    return turn_.sinks.write_failed(r.to, request_errc::no_space, wal_.space().message);
  const memory_budget& memory = memory_;
  if (r.grows && memory.is_full()) return turn_.sinks.write_failed(r.to, request_errc::no_space, memory.objection());
  if (r.level == kv::link_level) {
    // The limits of a copy depend on its keys.
    if (state_.is_loading()) return turn_.sinks.write_failed(r.to, request_errc::overloaded);
    const kv::copy_limits limits(state_.store(), memory.free_bytes(), waiting_bytes_,
                                 own_quota(self_, runner_, state_.store()));
    if (const auto no = limits.objection_to(c->what))
      return turn_.sinks.write_failed(r.to, request_errc::no_space, no->message());
  }
  if (waiting_.size() >= waiting_max_) return turn_.sinks.write_failed(r.to, request_errc::overloaded);
  if (c->by) r.command = kv::encode_command(arena_, c->what, c->call);
  if (r.arrival.handed != coro::time_point())
    turn_.stages.metrics().put.inbox.record(turn_.stages.turn() - r.arrival.handed);
  waiting_bytes_ += command_in(r).size();
  if (signatures) signatures_.emplace_back(answer_id::of(r.to), std::move(*signatures));
  QUORUMD_INVARIANT(signatures_.size() <= ledger::batch_receipts_max, "one batch can ask for all signatures");
  waiting_.add(std::move(r));
}

own_writes::signature_requests::iterator own_writes::signatures_for(const write_request& r) {
  return std::ranges::find(signatures_, answer_id::of(r.to), &signature_requests::value_type::first);
}

void own_writes::add_reads(std::uint64_t number) {
  if (next_.first_read == 0) next_.first_read = number;
  next_.last_read = number;
}

void own_writes::add_approval(hotstuff::bytes charter, approval_waiter waiter) {
  if (next_.approver.done) return waiter.done(request_errc::overloaded);
  approval_ = std::move(charter);
  next_.approver = std::move(waiter);
  turn_.queues.expect(next_.approver.deadline);
}

void own_writes::fail(const write_request& r, request_errc why, std::string_view detail) {
  waiting_bytes_ -= command_in(r).size();
  if (const auto asked = signatures_for(r); asked != signatures_.end()) signatures_.erase(asked);
  turn_.sinks.write_failed(r.to, why, detail);
}

/// An applied command must be answered, so its reply needs room from the beginning.
write_request* own_writes::next_with_room() {
  while (write_request* const r = waiting_.next()) {
    if (r->to.sink == nullptr) return r;
    if (r->to.sink->gone(r->to)) {
      fail(*r, request_errc::timeout); // nobody hears it
      waiting_.spent(0, true);
    } else if (r->answers && !room_for_reply(r->to, &state_.store(), command_in(*r))) {
      waiting_.block();
    } else {
      return r;
    }
  }
  return nullptr;
}

bool own_writes::has_work() {
  waiting_.unblock();
  return next_.first_read != 0 || next_.approver.done || next_with_room() != nullptr;
}

bool own_writes::is_crowded() const {
  return waiting_bytes_ >= usual_batch_bytes || waiting_.size() >= ledger::batch_commands_max;
}

std::pair<hotstuff::bytes, batch_riders> own_writes::take(ledger::annex annex) {
  batch_riders riders = std::exchange(next_, {});
  const hotstuff::bytes approval = std::exchange(approval_, {});
  ledger::batch_body body{.approval = approval, .commands = {}};
  std::vector<proposal> kept;
  std::size_t bytes = 0;
  while (write_request* const r = kept.size() < ledger::batch_commands_max ? next_with_room() : nullptr) {
    const std::span<const std::byte> command = command_in(*r);
    if (bytes != 0 && bytes + command.size() > usual_batch_bytes) break;
    if (const auto asked = signatures_for(*r); asked != signatures_.end()) {
      if (!approval.empty()) break;
      asked->second.command = static_cast<std::uint32_t>(kept.size());
      annex.receipts.push_back(std::move(asked->second));
      signatures_.erase(asked);
    }
    if (r->answers && r->to.sink != nullptr) {
      r->to.reserved = room_to_reserve(&state_.store(), command);
      r->to.sink->reserve(r->to);
    }
    bytes += command.size();
    body.commands.push_back(command);
    r->to.enter(request_stage::commit, turn_.stages.turn());
    riders.writes.push_back({r->to, r->deadline, r->arrival.received});
    kept.push_back(std::move(r->command));
    waiting_.spent(command.size() + queueing_cost + cost_of_room(r->to), true);
  }
  waiting_bytes_ -= bytes;
  const hotstuff::bytes said = ledger::encode(annex);
  if (approval.empty()) body.approval = said;
  return {ledger::encode(body), std::move(riders)};
}

void own_writes::expire(coro::time_point now) {
  const request_errc why = has_quorum_ ? request_errc::timeout : request_errc::no_quorum;
  waiting_.erase_if([&](const write_request& r) {
    const bool gone = r.to.sink != nullptr && r.to.sink->gone(r.to);
    if (!gone && (has_quorum_ ? r.deadline : std::min(r.leader_by, r.deadline)) > now) return false;
    fail(r, why);
    return true;
  });
  if (!next_.approver.done || next_.approver.deadline > now) return;
  approval_.clear();
  std::exchange(next_.approver.done, nullptr)(why);
}

void own_writes::refuse(request_errc why, std::string_view detail) {
  waiting_.erase_if([&](const write_request& r) {
    fail(r, why, detail);
    return true;
  });
  approval_.clear();
  if (next_.approver.done) std::exchange(next_.approver.done, nullptr)(why);
}

} // namespace quorumd::node
