#pragma once

#include "daemon/cli/framework/terminal/command_error.hpp"
#include "daemon/kv/revision_times.hpp"

#include <string>

namespace quorumd::cli {

/// Reads a time with its zone, the start of a span, or a duration before `now_ms`. Returns the beginning of that
/// second, in Unix milliseconds.
[[nodiscard]] result<std::uint64_t> parse_past_time(const std::string& text, std::uint64_t now_ms);
/// One time in UTC, or `FROM..UNTIL`; empty if it is unknown.
[[nodiscard]] std::string span_text(const kv::time_span& s);

} // namespace quorumd::cli
