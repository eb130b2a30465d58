#pragma once

#include "consensus/storage/file.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::cli {

/// Ties quorumd's folder to one folder `member` of etcd. Each of the two folders has a copy, and so has the data
/// directory. docs/disk-format.md describes the files.
struct etcd_pairing {
  std::uint64_t id = 0;        ///< random
  std::uint64_t starts = 0;    ///< tells `member` from an earlier copy of it
  std::string database;        ///< the fingerprint of etcd's database
  std::int64_t written_ns = 0; ///< the modification time of etcd's database
  bool is_marked = true;       ///< false: `member` is read-only and has no copy
  bool is_importing = false;   ///< the node is incomplete and has never served
  bool is_copy = false;        ///< read_pairing() found a copy of the file that was written
};

/// Empty if the file does not exist.
[[nodiscard]] storage::result<std::optional<etcd_pairing>> read_pairing(storage::file_system& files,
                                                                        const std::string& path);
[[nodiscard]] storage::result<void> write_pairing(storage::file_system& files, const std::string& path,
                                                  const etcd_pairing& p);

} // namespace quorumd::cli
