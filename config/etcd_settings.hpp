#pragma once

#include "config/config.hpp"
#include "config/etcd_flags.hpp"

#include <string>
#include <vector>

namespace quorumd::config {

/// The configuration that etcd's flags stand for.
struct translated_flags {
  std::string yaml;
  config::settings settings;      ///< that file, with the variables QUORUMD_… over it
  std::vector<std::string> notes; ///< about values that were changed to fit
};
/// With `is_member`, the data directory knows the cluster, and the flags about its first members are ignored, as in
/// etcd. Errors name the flag.
[[nodiscard]] result<translated_flags> translate(const etcd_flags& flags, bool is_member, environment env = {});

} // namespace quorumd::config
