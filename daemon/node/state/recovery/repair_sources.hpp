#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/wal.hpp"
#include "daemon/node/common/members/membership.hpp"
#include "daemon/node/common/members/roster.hpp"

#include <string>
#include <utility>

namespace quorumd::node {

/// The members in a snapshot. They stand in its first block, so the rest of the file may be damaged.
[[nodiscard]] storage::result<membership> members_in(storage::file_system& files, const std::string& path);

/// Finds the members that can repair a data directory, from its readable parts. Only committed changes count, because a
/// handshake tells every node that they lack that it was removed.
class repair_sources {
 public:
  explicit repair_sources(roster first)
      : newest_(std::move(first)) {}

  /// Call it for the snapshots, before take_log().
  void take(const roster& r);
  void take_log(const storage::recovered_group& log);

  [[nodiscard]] const roster& newest() const { return newest_; }
  /// Whether there are other members. Those that newest() lacks dial this node.
  [[nodiscard]] bool any() const { return newest_.records.size() > 1 || has_unlisted_; }

 private:
  roster newest_;
  bool has_unlisted_ = false;
};

} // namespace quorumd::node
