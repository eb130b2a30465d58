#pragma once

#include "daemon/cli/framework/keyspace_sight.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace quorumd::cli {

/// The lines of `quorumd top` about keyspaces; none if the cluster has only `default`.
[[nodiscard]] std::vector<std::string> keyspace_frame(const keyspace_sight& now, const keyspace_sight& earlier,
                                                      std::size_t width = SIZE_MAX);

} // namespace quorumd::cli
