#include "daemon/node/raft/writes/forward_replies.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/validate_command.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace quorumd::node {

std::optional<write_request> forwarded_write(wire::forward_request m, const reply_to& to, coro::time_point now) {
  const auto command = kv::decode_command(std::as_const(m.command).payload());
  if (!command || !kv::validate(command->what, kv::widest_limits) || !kv::validate(command->call)) return std::nullopt;
  const kv::keyspace_id keyspace = kv::keyspace_of(std::as_const(m.command).payload());
  const bool answers = answers_much(command->what);
  const std::uint16_t level = kv::needed_level(command->what, command->call);
  return write_request{.to = to,
                       .deadline = now + m.remaining,
                       .command = std::move(m.command),
                       .grows = may_grow(command->what),
                       .puts = count_puts(command->what),
                       .answers = answers,
                       .bulk = m.bulk,
                       .question = std::holds_alternative<kv::lease_question>(command->what),
                       .level = keyspace ? std::max(kv::keyspace_level, level) : level,
                       .keyspace = keyspace};
}

reply_to forward_replies::answer_to(node_id peer, std::uint64_t id) {
  stream& s = streams_[peer];
  if (s.slot == 0) {
    peers_.push_back(peer);
    s.slot = static_cast<std::uint32_t>(peers_.size());
  }
  return {.sink = this, .slot = s.slot, .generation = s.generation, .id = id};
}

void forward_replies::wrote(const reply_to& to, const kv::result<kv::reply>& r) {
  if (const std::size_t more = unreserved_bytes(to, r); more != 0) {
    const node_id peer = peers_[to.slot - 1];
    if (transport_.would_overflow(peer, streams_.at(peer).staged_bytes + more))
      return failed(to, request_errc::unknown, wire::reply_dropped);
  }
  queue(to, {.id = to.id,
             .error = request_errc::none,
             .text = {},
             .result = kv::encode_result(arena_, r),
             .applied = {},
             .applied_term = {}});
}

void forward_replies::ranged(const reply_to&, const kv::result<kv::range_reply>&) {
  QUORUMD_INVARIANT(false, "reads are not forwarded: a follower serves them itself");
}

void forward_replies::failed(const reply_to& to, request_errc why, std::string_view detail) {
  if (why == request_errc::corrupt)
    why = request_errc::no_quorum; // this node's state is corrupt, not that of the member that asked
  if (why == request_errc::shutting_down) why = request_errc::not_applied; // and that member does not stop
  queue(to, {.id = to.id, .error = why, .text = std::string(detail), .result = {}, .applied = {}, .applied_term = {}});
}

bool forward_replies::has_room(const reply_to& to) const {
  const node_id peer = peers_[to.slot - 1];
  const stream& s = streams_.at(peer);
  // Half of it, because appends and snapshots use the same stream.
  return s.reserved_bytes + s.staged_bytes < transport_.room(peer) / 2;
}

bool forward_replies::gone(const reply_to& to) const {
  const node_id peer = peers_[to.slot - 1];
  return streams_.at(peer).generation != to.generation || !transport_.connected(peer);
}

void forward_replies::reserve(const reply_to& to) {
  streams_[peers_[to.slot - 1]].reserved_bytes += to.reserved;
}

void forward_replies::unreserve(const reply_to& to) {
  streams_[peers_[to.slot - 1]].reserved_bytes -= to.reserved;
}

std::size_t forward_replies::reserved_bytes() const {
  std::size_t sum = 0;
  for (const auto& [peer, s] : streams_) sum += s.reserved_bytes;
  return sum;
}

void forward_replies::flush() {
  const auto [applied, applied_term] = std::max(told_, std::pair(state_.reached(), core_.term_at(state_.reached())));
  for (wire::peer_outgoing& m : outgoing_) {
    streams_[m.to].staged_bytes = 0;
    auto& reply = std::get<wire::forward_reply>(m.message);
    reply.applied = applied;
    reply.applied_term = applied_term;
  }
  transport_.send(outgoing_);
}

void forward_replies::queue(const reply_to& to, wire::forward_reply reply) {
  const node_id peer = peers_[to.slot - 1];
  stream& s = streams_[peer];
  s.reserved_bytes -= to.reserved;
  if (s.generation != to.generation) return;
  s.staged_bytes += reply.result.bytes.size();
  outgoing_.push_back({peer, std::move(reply)});
}

} // namespace quorumd::node
