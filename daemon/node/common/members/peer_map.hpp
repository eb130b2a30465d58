#pragma once

#include "consensus/types/ids.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace quorumd::node {

/// The group's knowledge of the stream to another node. Stays after the stream has ended.
struct peer_state {
  bool up = false;
  bool refused = false; ///< its data directory is not the one on record
  quorumd::incarnation incarnation;
  std::uint64_t features = 0;
  log_index members_index;    ///< the last change of the members that it knew when it connected
  std::string name;           ///< as it last said
  std::string client_address; ///< likewise
  std::string client_urls{};
  bool slow_disk = false; ///< by the last write that it acknowledged to this node
  bool lags = false;      ///< it says that it needs long to apply its committed entries
};

using peer_map = std::map<node_id, peer_state>;

/// Whether the member is connected and has the feature (wire/handshake.hpp).
[[nodiscard]] inline bool knows(const peer_map& peers, node_id id, std::uint64_t feature) {
  const auto found = peers.find(id);
  return found != peers.end() && found->second.up && (found->second.features & feature) != 0;
}

/// Whether the member had the feature when it last connected. Empty: it has not connected since this node's start.
[[nodiscard]] inline std::optional<bool> last_knew(const peer_map& peers, node_id id, std::uint64_t feature) {
  const auto found = peers.find(id);
  if (found == peers.end() || !found->second.incarnation) return std::nullopt;
  return (found->second.features & feature) != 0;
}

/// Whether the member is connected, and lags in applying its log.
[[nodiscard]] inline bool lags(const peer_map& peers, node_id id) {
  const auto found = peers.find(id);
  return found != peers.end() && found->second.up && found->second.lags;
}

} // namespace quorumd::node
