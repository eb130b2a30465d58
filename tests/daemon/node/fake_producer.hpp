#pragma once

#include "daemon/node/state/snapshots/snapshot_pace.hpp"

#include <string>

namespace quorumd::node::test {

struct fake_producer : snapshot_producer {
  bool full = false; ///< the volume

  [[nodiscard]] bool is_urgent() const override { return full; }
  std::string take_backup() override { return {}; }
};

} // namespace quorumd::node::test
