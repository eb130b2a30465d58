#pragma once

#include "daemon/protocol/cluster_status.hpp"

#include <string>
#include <vector>

namespace quorumd::health {

/// The rows of n1, which leads, and its followers.
inline std::vector<client::status_row> sound_cluster(std::uint64_t members) {
  std::vector<client::status_row> rows(members);
  for (std::uint64_t n = 1; client::status_row& r : rows) {
    r.id = node_id(n);
    r.name = "n" + std::to_string(n);
    r.role = n++ == 1 ? raft::role::leader : raft::role::follower;
    r.term = term(1);
    r.accepting = true;
  }
  return rows;
}

} // namespace quorumd::health
