#include "daemon/node/raft/writes/forwarder.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {

void forwarder::forward(node_id leader, write_request r) {
  const auto remaining = std::chrono::duration_cast<std::chrono::milliseconds>(r.deadline - turn_.loop.now());
  if (remaining.count() <= 0) return turn_.sinks.write_failed(r.to, request_errc::timeout);
  const std::uint64_t id = first_id_ + sent_.size();
  const auto its = command_bytes::of(std::as_const(r.command).payload().size(), r.bulk);
  sent_.push_back({leader, r.deadline, r.to, its, r.keyspace});
  bytes_ += its;
  by_keyspace_.add(r.keyspace, its.all);
  ++size_;
  turn_.stages.forwarded(id, r.arrival);
  r.to.enter(request_stage::forward, turn_.stages.turn());
  transport_.send(leader, wire::forward_request{.id = id,
                                                .group = group_,
                                                .remaining = wire::remaining_behind(remaining),
                                                .command = std::move(r.command),
                                                .bulk = r.bulk});
}

forwarder::sent_write forwarder::take(sent_write& w) {
  bytes_ -= w.bytes;
  by_keyspace_.remove(w.keyspace, w.bytes.all);
  return std::exchange(w, {});
}

void forwarder::fail(sent_write& w, request_errc why) {
  --size_;
  turn_.sinks.write_failed(take(w).to, why);
}

void forwarder::drop_ended() {
  for (; !sent_.empty() && !sent_.front().leader; ++first_id_) sent_.pop_front();
}

void forwarder::answered(node_id leader, wire::forward_reply m) {
  const std::uint64_t place = m.id - first_id_;
  if (place >= sent_.size() || sent_[place].leader != leader) return;
  turn_.stages.forward_answered(m.id);
  held_answer a{take(sent_[place]), std::move(m)};
  drop_ended();
  if (a.reply.error != request_errc::none || is_applied(a)) return tell(a);
  a.of.deadline = std::min(a.of.deadline, turn_.loop.now() + held_max_);
  held_.push_back(std::move(a));
}

bool forwarder::is_applied(const held_answer& a) const {
  const applier* const own = stores_.find(a.of.keyspace);
  return a.reply.applied <= (own != nullptr ? own->applied() : stores_.reached());
}

void forwarder::applied() {
  for (auto at = behind_.begin(); at != behind_.end();) {
    held_answers& own = at->second;
    for (; !own.empty() && is_applied(own.front()); own.pop_front()) tell(own.front());
    at = own.empty() ? behind_.erase(at) : std::next(at);
  }
  for (; !held_.empty() && held_.front().reply.applied <= stores_.reached(); held_.pop_front()) {
    if (is_applied(held_.front()))
      tell(held_.front());
    else
      behind_[held_.front().of.keyspace].push_back(std::move(held_.front()));
  }
}

void forwarder::tell(const held_answer& a) {
  --size_;
  sink_set& sinks = turn_.sinks;
  if (a.reply.error != request_errc::none) return sinks.write_failed(a.of.to, a.reply.error, a.reply.text);
  if (const auto r = kv::decode_result(a.reply.result.bytes)) return sinks.wrote(a.of.to, *r);
  sinks.failed(a.of.to, request_errc::unknown); // applied, with a result that this version cannot read
}

void forwarder::peer_lost(node_id peer) {
  for (sent_write& w : sent_)
    if (w.leader == peer) fail(w, request_errc::unknown);
  drop_ended();
}

void forwarder::expire(coro::time_point now) {
  for (sent_write& w : sent_)
    if (w.leader && w.deadline <= now) fail(w, request_errc::unknown);
  drop_ended();
  const auto is_told = [&](const held_answer& a) {
    if (a.of.deadline <= now) tell(a);
    return a.of.deadline <= now;
  };
  for (auto& [id, own] : behind_) std::erase_if(own, is_told);
  std::erase_if(held_, is_told);
}

} // namespace quorumd::node
