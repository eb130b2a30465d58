#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"
#include "daemon/node/group/replica_health.hpp"
#include "daemon/node/group/status_collector.hpp"
#include "daemon/node/raft/snapshots/snapshot_service.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/protocol/verification.hpp"
#include "wire/handshake.hpp"

#include <map>
#include <string>
#include <vector>

namespace quorumd::node {

/// Compares the states of the members regularly while they run. Each member keeps the hashes of its state at certain
/// indexes. So a comparison is one question to each other member, and reads no data.
///
/// A member whose state differs from the majority's is corrupt. If no majority agrees, all members that differ are
/// corrupt. Every member judges by itself. Belongs to the group's loop.
class consistency {
 public:
  consistency(const wire::local_identity& identity, coro::duration every, replica_health& health,
              status_collector& status, snapshot_service& snapshots)
      : identity_(identity)
      , every_(every)
      , health_(health)
      , status_(status)
      , snapshots_(snapshots) {}

  /// Called a few times a second.
  void maintain(coro::time_point now);
  /// The corrupt members and the reasons, by the last comparison that each took part in.
  [[nodiscard]] const std::map<node_id, std::string>& corrupt() const { return corrupt_; }
  /// The same, and the members that last said that they are corrupt in a further group.
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_in_any_group() const { return in_any_group_; }

 private:
  void note_further_groups(const std::vector<client::status_row>& rows);
  void compare(const std::vector<client::status_row>& answers);
  [[nodiscard]] std::string describe(const client::verification& v, const std::string& who) const;

  const wire::local_identity& identity_;
  const coro::duration every_;
  replica_health& health_;
  status_collector& status_;
  snapshot_service& snapshots_;
  coro::time_point next_;
  client::state_mark equal_; ///< the last mark at which all members were equal
  std::map<node_id, std::string> corrupt_;
  std::map<node_id, std::string> in_any_group_;
};

/// Excludes members of other versions, which may hash the state differently. Otherwise a rolling upgrade would look
/// like corruption.
[[nodiscard]] std::vector<client::status_row> comparable(std::vector<client::status_row> rows);

} // namespace quorumd::node
