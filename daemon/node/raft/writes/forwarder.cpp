#include "daemon/node/raft/writes/forwarder.hpp"

#include "consensus/types/planted.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {

forwarder::forwarder(const seams& s, std::uint64_t first_id, coro::duration held_max)
    : seams_(s)
    , held_max_(held_max)
    , sent_([this](const forward_table::record& r, request_errc why) { seams_.failures.fail(r.to, why); }, first_id)
    , held_([this](const forward_table::record& of, const wire::forward_reply& r) { answer(of, r); }) {}

void forwarder::forward(node_id leader, write_request r) {
  const auto remaining = std::chrono::duration_cast<std::chrono::milliseconds>(r.deadline - seams_.loop.now());
  if (remaining.count() <= 0) {
    seams_.failures.fail(r.to, request_errc::timeout);
    return;
  }
  const std::uint64_t id =
      sent_.push(leader, r.to, r.deadline, std::as_const(r.command).payload().size(), r.bulk, r.keyspace);
  seams_.stages.forwarded(id, r.arrival);
  seams_.transport.send(leader, wire::forward_request{.id = id,
                                                      .group = seams_.group,
                                                      .remaining = wire::remaining_behind(remaining),
                                                      .command = std::move(r.command),
                                                      .bulk = r.bulk});
}

void forwarder::answered(node_id leader, wire::forward_reply m, const apply_queues& state) {
  const auto waiting = sent_.take(leader, m.id);
  if (!waiting) return;
  seams_.stages.forward_answered(m.id);
  if (m.error != request_errc::none || held_answers::has_applied(state, waiting->keyspace, m.applied) ||
      planted(bug::answer_early))
    return answer(*waiting, m);
  const coro::time_point until = std::min(waiting->deadline, seams_.loop.now() + held_max_);
  held_.hold(*waiting, std::move(m), until);
}

void forwarder::answer(const forward_table::record& of, const wire::forward_reply& m) {
  // Leaders of earlier versions say that they stop. The client would take that for this node.
  if (m.error == request_errc::shutting_down) return seams_.failures.fail(of.to, request_errc::not_applied);
  if (m.error != request_errc::none) return seams_.failures.fail(of.to, m.error, m.text);
  const auto r = kv::decode_result(m.result.bytes);
  if (r)
    seams_.sinks.wrote(of.to, *r);
  else
    seams_.sinks.failed(of.to, request_errc::unknown); // applied, with a result that this version cannot read
}

void forwarder::peer_lost(node_id peer) {
  sent_.broken(peer, planted(bug::call_unsent) ? request_errc::not_applied : request_errc::unknown);
}

void forwarder::expire(coro::time_point now) {
  sent_.expire(now);
  held_.expire(now);
}

void forwarder::end() {
  sent_.clear();
  held_.release();
}

} // namespace quorumd::node
