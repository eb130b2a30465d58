#pragma once

#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/ledger/charter.hpp"

#include <optional>
#include <string>
#include <vector>

/// Shows an operator the effects of a charter before the approval.
namespace quorumd::cli {

/// One line for each setting that differs, such as `changes members.acme.peer from "a:1" to "b:1"`.
[[nodiscard]] std::vector<std::string> charter_changes(const ledger::charter& now, const ledger::charter& next);

/// A warning if a row of the next charter has no quorum among the members that can vote now; otherwise empty.
[[nodiscard]] std::string quorum_warning(const ledger::charter& next, const client::hotstuff_report& now);

struct address_findings {
  std::vector<std::string> notes; ///< one for each dialed member
  std::optional<ledger::objection> objection;
};
/// Dials each member whose key or address is new, and compares the key that it proves.
[[nodiscard]] coro::task<address_findings> check_addresses(command_context* s, ledger::charter now,
                                                           ledger::charter next);

} // namespace quorumd::cli
