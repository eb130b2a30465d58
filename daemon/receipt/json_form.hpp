#pragma once

#include <boost/json/value.hpp>

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

/// Receipts spell each value in only one way, so that no changed byte goes unnoticed.
namespace quorumd::receipt {

/// Without white space, and with the members of each object sorted by name.
[[nodiscard]] std::string canonical_json(const boost::json::value& v);
/// Nothing unless the text is JSON in which no object has a name twice. Readers would disagree about such an object.
[[nodiscard]] std::optional<boost::json::value> parse_json(std::string_view text);

} // namespace quorumd::receipt
