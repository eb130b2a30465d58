#pragma once

#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/protocol/members.hpp"

#include <optional>
#include <vector>

namespace quorumd::cli {

/// A parsed command line of `member`.
struct member_order {
  std::optional<client::member_change> change; ///< empty: list the members
  bool wait = false;                           ///< wait until each new member is a voter
  bool dry_run = false;                        ///< only print the result of the change
  bool yes = false;                            ///< do not ask for confirmation
};

/// All options of `member`. Some only work with certain actions.
[[nodiscard]] std::vector<option_spec> member_options();

/// Parses the action, the members and the options. The error names the wrong one.
[[nodiscard]] result<member_order> read_member_order(const invocation& in);

/// Whether the text can name a member. A member without a name is named by its address.
[[nodiscard]] result<void> check_member(std::string_view name);
/// Whether the text can be a new member's name.
[[nodiscard]] result<void> check_member_name(std::string_view name);
/// Only the leader checks the time zones.
[[nodiscard]] result<void> check_timetable(std::string_view text);

} // namespace quorumd::cli
