#pragma once

#include "config/config.hpp"
#include "config/etcd_flags.hpp"

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

namespace quorumd::config {

/// A certificate that the node makes itself, as `cert.pem` and `key.pem` in the folder.
struct self_signed {
  std::filesystem::path folder;
  std::vector<std::string> hosts;
  std::chrono::seconds valid;
};

/// The configuration that etcd's flags stand for.
struct translated_flags {
  std::string yaml;
  config::settings settings;      ///< that file, with the variables QUORUMD_… over it
  std::vector<std::string> notes; ///< about values that were changed to fit
  std::vector<self_signed> certificates;
};
/// With `is_member`, the data directory knows the cluster, and the flags about its first members are ignored, as in
/// etcd. Errors name the flag.
[[nodiscard]] result<translated_flags> translate(const etcd_flags& flags, bool is_member, environment env = {},
                                                 std::uint64_t container_bytes = 0);

[[nodiscard]] bool asks_for_json_log(const etcd_flags& flags);

} // namespace quorumd::config
