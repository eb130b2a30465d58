#pragma once

#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/protocol/charter.hpp"

#include <string>
#include <vector>

namespace quorumd::cli {

/// Lines about the epoch, the weights, and approvals.
[[nodiscard]] std::vector<std::string> hotstuff_lines(const client::hotstuff_report& h);
void append_hotstuff(json_writer& w, const client::hotstuff_report& h);

} // namespace quorumd::cli
