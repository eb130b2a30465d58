#pragma once

#include "consensus/types/ids.hpp"
#include "wire/handshake.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace quorumd::node {

/// The group's knowledge of the stream to another node. Stays after the stream has ended.
struct peer_state {
  bool up = false;
  bool refused = false; ///< its data directory is not the one on record
  quorumd::incarnation incarnation;
  std::uint16_t version = wire::peer_version_min; ///< wire::peer_info::version
  log_index members_index;                        ///< the last change of the members that it knew when it connected
  std::string name;                               ///< as it last said
  std::string client_address;                     ///< likewise
  std::string client_urls{};
  bool slow_disk = false; ///< by the last write that it acknowledged to this node
  bool lags = false;      ///< it says that it needs long to apply its committed entries
};

using peer_map = std::map<node_id, peer_state>;

[[nodiscard]] inline bool is_up(const peer_map& peers, node_id id) {
  const auto found = peers.find(id);
  return found != peers.end() && found->second.up;
}

/// The version of the peer protocol with which the member last connected; the oldest one if it has not connected yet.
[[nodiscard]] inline std::uint16_t version_of(const peer_map& peers, node_id id) {
  const auto found = peers.find(id);
  return found == peers.end() ? wire::peer_version_min : found->second.version;
}

/// Whether the member is connected, and lags in applying its log.
[[nodiscard]] inline bool lags(const peer_map& peers, node_id id) {
  const auto found = peers.find(id);
  return found != peers.end() && found->second.up && found->second.lags;
}

} // namespace quorumd::node
