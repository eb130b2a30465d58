#include "daemon/node/raft/snapshots/snapshot_service.hpp"

#include <memory>
#include <utility>

namespace quorumd::node {

snapshot_service::snapshot_service(const raft_context& c, const std::vector<node_id>& witnesses)
    : context_(c)
    , taker_(c, *this)
    , installed_(c, taker_)
    , sender_(c, witnesses, taker_, installed_)
    , delegation_(c, sender_, installed_)
    , replaced_(c, witnesses, taker_)
    , installer_(c, taker_.pace(), replaced_)
    , eraser_(c, taker_)
    , copies_(c, c.outside.snapshots, c.outside.snapshot_worker, c.machine.queues(), taker_.pace(), taker_) {}

void snapshot_service::start() {
  context_.tasks.spawn(taker_.run());
  context_.tasks.spawn(installer_.run());
}

void snapshot_service::replace(applier::state received) {
  taker_.forget(received.store->applied());
  replaced_.installed();
  backups_.release_stores();
  context_.tasks.spawn(
      disposal::free(&context_.loop, &context_.outside.snapshot_worker,
                     std::make_shared<applier::state>(context_.machine.queues().replace(std::move(received)))));
}

void snapshot_service::replaced() {
  if (context_.state.is_loading()) return;
  sender_.renewed();
  installer_.installed(context_.state.applied());
  context_.observer.snapshot_installed(context_.state.applied());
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
  replaced_.maintain(receiving().has_value());
  eraser_.maintain();
  copies_.maintain();
  backups_.maintain();
}

std::optional<log_index> snapshot_service::pinned(log_index floor) const {
  std::optional<log_index> lowest;
  for (const auto& pinned :
       {sender_.pinned(floor), delegation_.pinned(floor), installed_.pinned(floor), shipper_.pinned(floor)})
    if (pinned && (!lowest || *pinned < *lowest)) lowest = pinned;
  return lowest;
}

} // namespace quorumd::node
