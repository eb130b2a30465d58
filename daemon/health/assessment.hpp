#pragma once

#include "daemon/health/catalog.hpp"
#include "daemon/health/rows.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::health {

/// The conditions of a cluster, the most severe first, and each once. `asked` names the member that collected the
/// rows, if that is known.
[[nodiscard]] std::vector<condition> assess(status_rows rows, std::string_view asked = {});
/// The conditions as the answering member has assessed them. A removed member has no row for them, so the
/// caller assesses its rows.
[[nodiscard]] std::vector<condition> conditions_in(status_rows rows, std::string_view asked = {});
/// Hides what the caller may not see. The verdict is the same for every caller.
void conceal(std::vector<condition>& all, audience caller);

[[nodiscard]] bool is_healthy(std::span<const condition> all);
/// One line: `healthy`, `degraded` or `unavailable`, the worst problem with its remedy, and how many more failures the
/// cluster survives.
[[nodiscard]] std::string verdict_of(status_rows rows, std::string_view asked = {});
/// The condition and its advice in one line, without a final full stop.
[[nodiscard]] std::string line_of(const condition& c);

} // namespace quorumd::health
