#pragma once

#include "config/config.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::config {

/// The origin of a setting: a position in a file, or an option of the command line, which has no line.
struct origin {
  std::string source;
  std::size_t line = 0;
  std::size_t column = 0;
};

[[nodiscard]] inline mistake mistake_at(const origin& at, std::string what) {
  return {at.source, at.line, at.column, std::move(what)};
}

/// An error about a key. The text begins with the key's name, unless the origin contains it.
[[nodiscard]] inline mistake mistake_about(const origin& at, std::string_view key, const std::string& what) {
  const bool named = at.line == 0 && at.source.ends_with(std::string(" ").append(key));
  return mistake_at(at, named ? what : std::string(key).append(": ").append(what));
}

/// One value of a YAML document, with its position and its key's.
struct yaml_node {
  enum class kind : std::uint8_t { nothing, scalar, list, map };

  std::string key;
  origin key_at;
  yaml_node::kind is = kind::nothing;
  origin at; ///< for a missing value: the position of its key, if it has one
  std::string text;
  std::vector<yaml_node> children;
  bool refused = false; ///< an error was already reported here

  /// `a list`, for messages. Scalars are quoted.
  [[nodiscard]] std::string described() const;
};

/// Reads one YAML document, as coro::decode_text() gives it. Adds an error for features that YAML allows and a
/// configuration must not use: duplicate keys, aliases, tags, keys that are not plain text, further documents. Returns
/// nothing if the text is not YAML.
[[nodiscard]] std::optional<yaml_node> read_yaml(std::string_view text, const std::string& source,
                                                 std::vector<mistake>& found);

} // namespace quorumd::config
