#include "daemon/node/raft/snapshots/snapshot_service.hpp"

#include <format>
#include <memory>
#include <utility>

namespace quorumd::node {

snapshot_service::snapshot_service(const turn_context& turn, const raft_ordering_options& options,
                                   const raft_resources& outside, raft::core& core, const raft::soft_state& soft,
                                   const peer_map& peers, state_machine& machine, const std::vector<node_id>& witnesses)
    : turn_(turn)
    , folder_{outside.snapshots, {turn.loop, outside.snapshot_worker, turn.tasks}}
    , stores_(machine.queues())
    , state_(machine.state_to_change())
    , taker_(turn, options.snapshots, options.raft.joined_at, core, soft, outside.wal, folder_, machine.queues(),
             machine.state_to_change(), *this)
    , installed_(turn.loop, core, taker_)
    , sender_(turn, options.transfers, core, soft, outside.transport, folder_, machine.queues(), witnesses, taker_,
              installed_)
    , delegation_(turn, options.transfers, core, peers, outside.transport, sender_, installed_)
    , replaced_(turn, core, outside.wal, folder_, machine.queues(), machine.state_to_change(), witnesses, taker_)
    , installer_(turn, options.transfers, options.store, core, peers, outside.transport, outside.wal, folder_,
                 machine.queues(), machine.state_to_change(), taker_.pace(), replaced_)
    , eraser_(turn, outside.wal, folder_, machine.queues(), taker_)
    , copies_(turn, outside.snapshots, outside.snapshot_worker, machine.queues(), taker_.pace(), taker_)
    , backups_(turn, options.snapshots.slice_bytes, core, folder_, machine.queues(), machine.state_to_change(),
               taker_.pace())
    , shipper_(turn, options.snapshots.archiver_timeout, core, outside.wal, machine.queues()) {}

void snapshot_service::start() {
  turn_.tasks.spawn(taker_.run());
  turn_.tasks.spawn(installer_.run());
}

void snapshot_service::replace(applier::state received) {
  taker_.forget(received.store->applied());
  replaced_.installed();
  backups_.release_stores();
  turn_.tasks.spawn(disposal::free(&turn_.loop, &folder_.leftovers.worker,
                                   std::make_shared<applier::state>(stores_.replace(std::move(received)))));
}

void snapshot_service::replaced() {
  if (state_.is_loading()) return;
  sender_.renewed();
  installer_.installed(state_.applied());
  turn_.observer.snapshot_installed(state_.applied());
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
  sender_.stop_all(std::format("this node's state is corrupt: {}", why));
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
