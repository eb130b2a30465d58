#pragma once

#include "consensus/storage/file.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::etcd_files {

/// Facts from the write-ahead log of an etcd. Entries that a later leader replaced are left out.
struct etcd_log {
  struct entry {
    std::uint64_t index = 0;
    std::uint64_t term = 0;
    std::string data;
  };
  struct snapshot {
    std::uint64_t index = 0;
    std::uint64_t term = 0;
    std::optional<std::string> member_ids; ///< encoded; etcd 3.4 keeps them only in the snapshot's file
  };

  std::uint64_t cluster = 0;
  std::uint64_t self = 0;
  std::uint64_t commit = 0; ///< may lag after a crash, because etcd does not sync it
  bool was_led = false;     ///< false after a restore, until the cluster elects its first leader
  bool has_v2_writes = false;
  std::vector<snapshot> snapshots;
  std::vector<entry> member_changes;
  std::vector<entry> requests;    ///< only those of the v3 API
  bool has_more_requests = false; ///< `requests` has reached its bound
};

/// The paths of the log's files, in order. A missing folder has none.
[[nodiscard]] storage::result<std::vector<std::string>> log_files_in(storage::file_system& files,
                                                                     const std::string& folder);

/// Reads these files and checks their checksums. Keeps the requests after the index `after`. Blocking.
[[nodiscard]] storage::result<etcd_log> read_etcd_log(storage::file_system& files,
                                                      const std::vector<std::string>& paths, std::uint64_t after);

} // namespace quorumd::etcd_files
