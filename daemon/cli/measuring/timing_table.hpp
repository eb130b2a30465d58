#pragma once

#include "daemon/protocol/cluster_status.hpp"

#include <span>
#include <string>

namespace quorumd::cli {

/// The output of `quorumd timing`: a paragraph for each member.
[[nodiscard]] std::string timing_text(std::span<const client::status_row> rows);
[[nodiscard]] std::string timing_json(std::span<const client::status_row> rows);

} // namespace quorumd::cli
