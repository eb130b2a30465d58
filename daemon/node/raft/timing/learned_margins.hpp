// Written by ./dev timing train.
#pragma once

#include "daemon/node/raft/timing/margin_policy.hpp"

namespace quorumd::node {

inline constexpr margin_table::values learned_margins{12, 20, 20, 20, 80, 20, 60, 20, 20, 30, 20, 20, 12, 25, 25, 25};

} // namespace quorumd::node
