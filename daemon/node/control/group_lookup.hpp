#pragma once

#include "daemon/node/group/group.hpp"

namespace quorumd::node {

/// Finds the groups of a node. From any loop.
class group_lookup {
 public:
  virtual ~group_lookup() = default;

  /// Null if the group does not run here yet.
  [[nodiscard]] virtual group* running(group_id id) const = 0;
};

} // namespace quorumd::node
