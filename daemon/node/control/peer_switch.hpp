#pragma once

#include "daemon/node/group/peer_event.hpp"

#include <functional>
#include <map>

namespace quorumd::node {

/// Hands each message of a peer to its group, and the other events of a stream to all groups. A message for a group
/// that does not run here is dropped, and Raft sends it again. Belongs to the network loop.
class peer_switch {
 public:
  using receiver = std::function<void(peer_event)>;

  /// The group first hears of the streams that stand.
  void attach(group_id group, receiver to);
  void take(peer_event e);

 private:
  struct stream {
    peer_event up;
    bool is_full = false;
  };

  void split(peer_event& e);

  std::map<group_id, receiver> groups_;
  std::map<node_id, stream> streams_;
};

} // namespace quorumd::node
