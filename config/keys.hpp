#pragma once

#include "config/config.hpp"

#include <string>
#include <vector>

namespace quorumd::config {

/// Describes a key of the configuration for users.
struct key_description {
  std::string path;         ///< `raft.heartbeat`
  std::string type;         ///< `duration`
  std::string default_text; ///< as in the file; empty if the key is required
  std::string range;        ///< `10ms to 10s`; empty if the type is enough
  std::string meaning;      ///< text without its final full stop
  bool required = false;
};

/// All keys in the order of the example file. The parser accepts exactly these.
[[nodiscard]] const std::vector<key_description>& describe_keys();
/// A key that differs between two configurations.
struct key_change {
  std::string path;
  std::string before; ///< as in the file
  std::string after;
};
[[nodiscard]] std::vector<key_change> changed_keys(const settings& before, const settings& after);

} // namespace quorumd::config
