#pragma once

#include "consensus/storage/new_file.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::cli {

/// A backup from the data directory of a stopped HotStuff member.
struct survivor_backup {
  std::unique_ptr<storage::new_file> file;
  std::string member;
  std::string rank; ///< EPOCH.VIEW.STEP
  std::uint64_t index = 0;
  std::uint64_t revision = 0;
  std::uint64_t hash = 0;
  std::vector<std::string> damage;

  [[nodiscard]] std::string report(const std::string& path, bool json) const;
};

/// Creates the file in `directory` of `drafts`. Only reads `data_dir`, which may be on a read-only volume.
[[nodiscard]] storage::result<survivor_backup> back_up_survivor(storage::file_system& files,
                                                                const std::string& data_dir,
                                                                storage::file_system& drafts,
                                                                const std::string& directory);

} // namespace quorumd::cli
