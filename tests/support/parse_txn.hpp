#pragma once

#include "daemon/cli/keys/txn_text.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace quorumd::cli {

/// Gives read_txn() the whole text as one piece.
[[nodiscard]] inline result<parsed_txn> parse_txn(std::string_view text) {
  return read_txn([&]() -> result<std::string> { return std::string(std::exchange(text, {})); });
}

} // namespace quorumd::cli
