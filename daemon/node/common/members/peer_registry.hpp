#pragma once

#include "daemon/node/common/members/membership.hpp"
#include "wire/handshake.hpp"

#include <string>
#include <vector>

namespace quorumd::node {

/// Knows which nodes may have a stream to this one. From any loop.
class peer_registry {
 public:
  virtual ~peer_registry() = default;

  /// With Raft: the members on record, or those to reach, may have changed.
  virtual void admit(const membership& on_record, const std::vector<wire::member>& to_reach) = 0;
  /// With HotStuff: only these members may connect from now on.
  virtual void admit(log_index serial, const std::vector<wire::member>& to_reach) = 0;
  /// Ends the member's stream.
  virtual void refuse(node_id id, const std::string& reason) = 0;
  [[nodiscard]] virtual std::vector<wire::member> reachable() const = 0;
};

} // namespace quorumd::node
