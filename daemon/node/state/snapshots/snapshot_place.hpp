#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/types/ids.hpp"
#include "wire/peer_message.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace quorumd::node {

/// Where the snapshots of a group are stored.
struct snapshot_place {
  storage::file_system& files;
  std::string directory;
  cluster_id cluster;
  group_id group;
};

/// How snapshots are sent and checked.
struct snapshot_transfer_options {
  std::size_t chunk_bytes = wire::snapshot_chunk_bytes_max;
  std::uint64_t window_bytes = std::uint64_t{1} << 20; ///< sent and not yet acknowledged
  std::size_t slice_bytes = std::size_t{4} << 20;      ///< read by one job: others wait that long for the worker
  bool delegate = true;                                ///< as leader: let a follower send its own, if one keeps up
};
/// Chunks in a window.
inline constexpr std::size_t snapshot_window_chunks_max = 64;

} // namespace quorumd::node
