#pragma once

#include "consensus/storage/snapshot_file.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

/// A backup is one snapshot file, or one for each group in a row with an index after them. The index has the size of
/// each u64, their number u64, and the text QDGROUPS. Earlier versions refuse such a file.
namespace quorumd::storage {

[[nodiscard]] std::string backup_index(std::span<const std::uint64_t> sizes);

/// A range of a file, for reading, with that path.
[[nodiscard]] std::unique_ptr<file> part_of(std::shared_ptr<file> whole, std::string path, std::uint64_t begin,
                                            std::uint64_t bytes);

/// Returns the snapshots, ascending by group. They belong to one cluster, and no group up to the last is missing.
[[nodiscard]] result<std::vector<std::unique_ptr<snapshot_reader>>> open_backup(file_system& fs,
                                                                                const std::string& path);
[[nodiscard]] result<std::vector<std::unique_ptr<snapshot_reader>>> open_backup(std::unique_ptr<file> f);

} // namespace quorumd::storage
