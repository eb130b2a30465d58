#pragma once

#include "daemon/cli/cluster/archive_place.hpp"

namespace quorumd::cli {

/// `archive restore FILE` and `archive verify`; the exit code.
[[nodiscard]] coro::task<int> restore_archive(const invocation* in, std::vector<archive_place::history> all);

} // namespace quorumd::cli
