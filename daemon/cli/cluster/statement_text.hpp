#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorumd::cli {

/// In double quotes, with escapes, also for the quote itself.
[[nodiscard]] std::string in_quotes(std::string_view bytes);

/// The request and the reply in a receipt's statement, as lines for people. They show every option, because an option
/// can change what an answer means. Nothing: no correct member writes such a statement.
[[nodiscard]] std::optional<std::string> statement_text(std::string_view statement);

} // namespace quorumd::cli
