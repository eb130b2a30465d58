#pragma once

#include "config/config.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::config {

/// Flags of etcd 3.4 to 3.7 that quorumd treats alike.
struct etcd_flag_row {
  enum class treatment : std::uint8_t {
    mapped,
    noted,   ///< they have no effect, and the log says so
    refused, ///< unless they are empty, false or off
  };
  /// Blanks separate them. A `?` follows those that need no value. Each may also have `experimental-` before it.
  std::string_view names;
  treatment how;
  std::string_view text; ///< the effect or the reason, without a final full stop
};

/// The text of the flags that take any value.
inline constexpr std::string_view ignored_by_etcd = "etcd ignores it too";

struct etcd_flag {
  std::string_view name;
  bool is_switch = false;
  const etcd_flag_row* row = nullptr; ///< null: there is no such flag
};
[[nodiscard]] etcd_flag find_etcd_flag(std::string_view name);

/// All flags as text for a terminal.
[[nodiscard]] std::string etcd_flags_help();

/// The flags that etcd was given, by the names in their etcd_flag_row. Empty values are left out. So are switches that
/// are off, unless they have no effect anyway.
struct etcd_flags {
  std::map<std::string, std::string, std::less<>> values;
  std::vector<std::string> notes; ///< for the log
  /// Errors of flags that only begin a cluster. They do not count if the data directory names the members.
  std::vector<mistake> unless_member;

  [[nodiscard]] bool has(std::string_view name) const { return values.contains(name); }
  [[nodiscard]] std::string text(std::string_view name, std::string_view otherwise = {}) const {
    return has(name) ? values.find(name)->second : std::string(otherwise);
  }
  [[nodiscard]] std::string data_dir() const { return text("data-dir", text("name", "default") + ".etcd"); }
};

/// Reads etcd's command line and the variables ETCD_…, or the file that they name. A flag overrides its variable.
[[nodiscard]] result<etcd_flags> read_etcd_flags(std::span<const std::string> words, environment env);

/// See cluster_settings::founding_name.
[[nodiscard]] std::string founding_name_of(const etcd_flags& flags);

} // namespace quorumd::config
