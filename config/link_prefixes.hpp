#pragma once

#include <span>
#include <string>

namespace quorumd::config {

/// The reason why a link cannot have these prefixes, as `expected …, got …`; empty if it can. They are those of both
/// directions.
[[nodiscard]] std::string objection_to_prefixes(std::span<const std::string> all);

} // namespace quorumd::config
