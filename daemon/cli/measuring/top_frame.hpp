#pragma once

#include "daemon/cli/framework/views/client_rows.hpp"
#include "daemon/cli/framework/views/keyspace_calls.hpp"
#include "daemon/cli/framework/views/node_metrics.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::cli {

/// One frame of `quorumd top`, as lines without escapes: two for the cluster, then a row for each member. Rates and
/// quantiles cover the time between two sights, so the first frame has none.
[[nodiscard]] std::vector<std::string> top_frame(const std::vector<node_sight>& now,
                                                 const std::vector<node_sight>& earlier, std::size_t width = SIZE_MAX);

/// The lines of `quorumd top` about keyspaces; none if the cluster has only `default`.
[[nodiscard]] std::vector<std::string> keyspace_frame(const keyspace_sight& now, const keyspace_sight& earlier,
                                                      std::size_t width = SIZE_MAX);

/// The lines about the busiest clients and prefixes; none if the caller sees no use of keys.
[[nodiscard]] std::vector<std::string> busiest_frame(const client_sight& now, std::size_t width);

} // namespace quorumd::cli
