#pragma once

#include "config/config.hpp"

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::config {

/// The flags that etcd was given, by the names in etcd_flag_table.hpp. Empty values are left out. So are switches that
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
