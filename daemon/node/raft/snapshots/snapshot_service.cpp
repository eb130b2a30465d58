#include "daemon/node/raft/snapshots/snapshot_service.hpp"

#include <memory>
#include <utility>

namespace quorumd::node {

snapshot_service::snapshot_service(const snapshot_policy& policy, const snapshot_surroundings& s)
    : pace_(
          s.loop, [this] { return !context_.wal.accepting_puts() || taker_.overdue(); }, policy.rate)
    , context_{s, pace_}
    , taker_(policy, context_, *this)
    , installed_(context_, taker_)
    , sender_(context_, taker_, installed_, s.tasks)
    , delegation_(context_, s.peers, sender_, installed_)
    , installer_(context_)
    , eraser_(context_, taker_)
    , copies_({.place = s.place,
               .loop = s.loop,
               .worker = s.worker,
               .tasks = s.tasks,
               .wake = s.wake,
               .state = s.queues,
               .corrupt = s.corrupt,
               .pace = pace_,
               .sent = s.sent,
               .observer = s.observer,
               .witness = s.witness,
               .take_one = [this] {
                 taker_.take_now();
                 return taker_.last_failure();
               }}) {}

void snapshot_service::start() {
  context_.tasks.spawn(taker_.run());
  context_.tasks.spawn(installer_.run());
}

void snapshot_service::install(std::uint64_t write_number, const snapshot_mark& mark) {
  installing_.push_back({write_number, installer_.take_prepared(mark)});
}

std::optional<applier::state> snapshot_service::take_installed(std::uint64_t persisted_number) {
  if (installing_.empty() || installing_.front().write_number > persisted_number) return std::nullopt;
  applier::state received = std::move(installing_.front().state);
  installing_.pop_front();
  return received;
}

void snapshot_service::replace(applier::state received) {
  taker_.forget(received.store->applied());
  context_.tasks.spawn(disposal::free(&context_.loop, &context_.worker,
                                      std::make_shared<applier::state>(context_.queues.replace(std::move(received)))));
}

void snapshot_service::replaced() {
  sender_.renewed();
  installer_.installed(context_.state.applied());
  context_.observer.snapshot_installed(context_.state.applied());
}

void snapshot_service::take(node_id from, const wire::snapshot_credit& m, term leads_in) {
  if (m.status != wire::snapshot_status::wanted)
    sender_.take(from, m);
  else if (leads_in)
    sender_.offer(from, leads_in, log_index(m.offset));
}

void snapshot_service::peer_began(node_id peer) {
  sender_.peer_lost(peer);
  delegation_.peer_lost(peer);
}

void snapshot_service::peer_lost(node_id peer) {
  sender_.peer_lost(peer);
  delegation_.peer_lost(peer);
  installer_.peer_lost(peer);
}

void snapshot_service::stop_leading() {
  delegation_.stop_all();
  installed_.clear();
}

void snapshot_service::state_lost(const std::string& why) {
  sender_.stop_all("this node's state is corrupt: " + why);
  taker_.give_up("this node's state is corrupt");
}

void snapshot_service::maintain() {
  sender_.maintain();
  delegation_.maintain();
  installed_.maintain();
  installer_.maintain();
  taker_.maintain();
  eraser_.maintain();
  copies_.maintain();
}

std::optional<log_index> snapshot_service::pinned(log_index floor) const {
  std::optional<log_index> lowest;
  for (const auto& pinned : {sender_.pinned(floor), delegation_.pinned(floor), installed_.pinned(floor)})
    if (pinned && (!lowest || *pinned < *lowest)) lowest = pinned;
  return lowest;
}

} // namespace quorumd::node
