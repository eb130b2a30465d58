#pragma once

#include "config/config.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumd::config {

// The types of values. `at` returns the setting of the key.
struct duration_value {
  std::chrono::milliseconds& (*at)(settings&);
  std::chrono::milliseconds low, high;
};
struct size_value {
  std::uint64_t& (*at)(settings&);
  std::uint64_t low, high;
  std::uint64_t multiple_of = 1;
};
struct count_value {
  std::uint64_t& (*at)(settings&);
  std::uint64_t low, high;
};
struct name_value {
  std::string& (*at)(settings&);
};
struct path_value {
  std::filesystem::path& (*at)(settings&);
  std::size_t bytes_max;
};
struct address_value {
  address& (*at)(settings&);
  bool wildcard; ///< whether the address may mean every interface
};
struct list_value {
  std::vector<std::string>& (*at)(settings&);
  std::string_view item = "a user's or group's name or number";
  std::string_view example = "[ann, bob]";
  bool colons = false; ///< whether items may contain colons
};
/// One word of an enumeration.
struct choice_value {
  const char* type;                        ///< its name in the documentation
  std::span<const std::string_view> words; ///< in the order of the enumerators
  std::size_t (*get)(const settings&);
  void (*set)(settings&, std::size_t);
};
/// A mapping from names to addresses.
struct members_value {};

using value_spec = std::variant<duration_value, size_value, count_value, name_value, path_value, address_value,
                                list_value, choice_value, members_value>;

/// One key. The table of keys drives the parser, the overrides, the suggestions for unknown keys, and the
/// documentation. The defaults come from the structs.
struct key_spec {
  std::string_view path;
  value_spec value;
  std::string_view meaning;      ///< text without its final full stop
  std::string_view default_is{}; ///< describes a default that is not constant
  std::string_view example{};    ///< the value in the example file; such a key is required
  std::string_view sample{};     ///< a value that the example file shows commented out, beside such a default
  [[nodiscard]] bool required() const { return !example.empty(); }
  [[nodiscard]] std::string_view section() const { return path.substr(0, path.find('.')); }
  [[nodiscard]] std::string_view leaf() const { return path.substr(path.find('.') + 1); }
};

[[nodiscard]] std::span<const key_spec> table();
/// The key with that path, or nullptr.
[[nodiscard]] const key_spec* find_key(std::string_view path);
/// The known key with the most similar spelling.
[[nodiscard]] const key_spec& nearest_key(std::string_view path);
/// The known section with the most similar spelling.
[[nodiscard]] std::string_view nearest_section(std::string_view name);
[[nodiscard]] bool is_section(std::string_view name);
/// The description of a section, without its final full stop.
[[nodiscard]] std::string_view section_meaning(std::string_view name);

/// An error text such as `expected …, got …`; nothing if the value was accepted.
using complaint = std::optional<std::string>;

/// Reads a value of any type except members_value. Commas separate the items of a list.
[[nodiscard]] complaint assign(const value_spec& value, settings& to, std::string_view text);
/// Reads the items of a list.
[[nodiscard]] complaint assign_list(const list_value& value, settings& to, std::vector<std::string> items);
/// Adds a member from `HOST:PORT` or `HOST:PORT witness`, or replaces one with that name.
[[nodiscard]] complaint assign_member(settings& to, std::string_view name, std::string_view text);

/// `duration`, `size`, …
[[nodiscard]] std::string type_name(const value_spec& value);
/// `10ms to 10s`; empty if the type is enough.
[[nodiscard]] std::string range_text(const value_spec& value);
/// Describes valid values: `a duration from 10ms to 10s, such as 50ms`.
[[nodiscard]] std::string expectation(const value_spec& value);
/// The current value, as in the file.
[[nodiscard]] std::string value_text(const value_spec& value, const settings& from);

} // namespace quorumd::config
