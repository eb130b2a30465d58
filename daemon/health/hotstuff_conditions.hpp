#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/health/rows.hpp"

#include <string>
#include <vector>

namespace quorumd::health {

/// The conditions of a HotStuff cluster's members, unsorted. They rest on the answering member's own view.
[[nodiscard]] std::vector<condition> hotstuff_conditions(const client::hotstuff_report& h, status_rows rows);
[[nodiscard]] condition double_vote(const client::seat_row& s);
/// `survives a faulty weight of 1 in 4`
[[nodiscard]] std::string survival_of(const client::hotstuff_report& h);
/// The state's name in JSON.
[[nodiscard]] const char* name_of(client::voter_state s);
/// `1.50MiB of 8MiB`
[[nodiscard]] std::string usage_of(const client::seat_row& s);

} // namespace quorumd::health
