#include "daemon/node/raft/raft_view.hpp"

namespace quorumd::node {

std::vector<consensus_view::follower> raft_view::followers() const {
  std::vector<follower> all;
  for (const raft::peer_progress& p : core_.progress())
    all.push_back({.id = p.id,
                   .match = p.match,
                   .follows = p.state == raft::peer_progress::state::replicate,
                   .heard_from = p.recently_active});
  return all;
}

snapshot_mark raft_view::mark_at(log_index index) const {
  return {.index = index, .term = core_.term_at(index), .members = core_.members_at(index)};
}

} // namespace quorumd::node
