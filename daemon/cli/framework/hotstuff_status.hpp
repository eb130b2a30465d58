#pragma once

#include "daemon/cli/framework/json_output.hpp"
#include "daemon/cli/framework/troubles.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

/// The report of the member that has answered; null in a Raft cluster.
[[nodiscard]] const client::hotstuff_report* hotstuff_in(std::span<const client::status_row> rows);
/// Lines about the epoch, the weights, and approvals.
[[nodiscard]] std::vector<std::string> hotstuff_lines(const client::hotstuff_report& h);
/// `survives 1 more faulty weight of 4`.
[[nodiscard]] std::string survival_of(const client::hotstuff_report& h);
/// The troubles with the members, unsorted. They rest on the answering member's own view.
[[nodiscard]] std::vector<trouble> hotstuff_troubles(const client::hotstuff_report& h,
                                                     std::span<const client::status_row> rows);
void append_hotstuff(json_writer& w, const client::hotstuff_report& h);

} // namespace quorumd::cli
