#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// URLs as people and programs write them. Unlike in RFC 3986, any part may have any character: an IPv6 zone, a space
/// in a path, or the raw braces that curl sends.
namespace quorumd::uri {

/// Views of the parsed text.
struct parts {
  std::string_view scheme;    ///< in the case of the text
  std::string_view authority; ///< `[USER@]HOST[:PORT]`, up to the first slash
  std::string_view path;      ///< all the rest, with the query
};
/// Parses `SCHEME://AUTHORITY[/PATH]` or `SCHEME:/PATH`. So `host:80` is no URL.
[[nodiscard]] std::optional<parts> parse(std::string_view text);

/// Views of an HTTP request's target. Proxies send a whole URL, which also has the host.
struct request_target {
  std::string_view host{}; ///< empty: the target has none
  std::string_view path{};
  std::string_view query{};
};
[[nodiscard]] request_target target_of(std::string_view text);

/// The values of the query's parameters with this name. A parameter without `=` has an empty value.
[[nodiscard]] std::vector<std::string> values_of(std::string_view query, std::string_view name);

/// Writes `%HH` for everything but letters, digits and the characters in `plain`.
[[nodiscard]] std::string encoded(std::string_view bytes, std::string_view plain = "-._~");
/// Returns nothing if a `%` is not followed by two hexadecimal digits. A `+` stays.
[[nodiscard]] std::optional<std::string> decoded(std::string_view text);
/// The same, but such a `%` stays.
[[nodiscard]] std::string decoded_where_valid(std::string_view text);

} // namespace quorumd::uri
