#pragma once

#include "consensus/types/ids.hpp"

namespace quorumd::kv {

/// Names one of a cluster's stores. 0 is `default`. Ids are never used twice.
using keyspace_id = strong_u64<struct keyspace_id_tag>;

/// The store that lists the other keyspaces. No client reaches it.
inline constexpr keyspace_id catalog_keyspace{1};

} // namespace quorumd::kv
