#pragma once

#include "config/config.hpp"
#include "daemon/cli/framework/terminal/command_error.hpp"

#include <filesystem>
#include <span>
#include <string>
#include <vector>

namespace quorumd::cli {

/// The configuration file of one member.
struct member_file {
  std::string member;
  std::string host;
  std::filesystem::path path;
  std::string text;
};

/// The configuration files of a new cluster.
struct cluster_files {
  std::vector<member_file> files;
  bool one_machine = false; ///< all members run on this machine, each with its data beside its file
};

/// Makes a file for each member, given as NAME=HOST or NAME=HOST:PORT. Peers use that port, or 2380, and clients the
/// one below it. Checks each file. The files get their places in `folder`, but are not written.
[[nodiscard]] result<cluster_files> make_member_files(const std::string& cluster, std::span<const std::string> members,
                                                      const std::filesystem::path& folder, bool tls = false);

} // namespace quorumd::cli
