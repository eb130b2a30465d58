#pragma once

#include "config/config.hpp"
#include "daemon/ledger/charter.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

/// A charter as YAML (docs/operating/hotstuff.md). Errors name `source` as the file.
namespace quorumd::daemon {

[[nodiscard]] config::result<ledger::charter> parse_charter(std::string_view text, const std::string& source);
[[nodiscard]] config::result<ledger::charter> load_charter(const std::filesystem::path& file);
/// Reads a file with only the section `members`, as each organisation hands it in.
[[nodiscard]] config::result<std::vector<ledger::charter_member>> parse_charter_members(std::string_view text,
                                                                                        const std::string& source);

[[nodiscard]] std::string charter_text(const ledger::charter& c);
[[nodiscard]] std::string charter_members_text(std::span<const ledger::charter_member> all);

} // namespace quorumd::daemon
