#pragma once

#include "consensus/storage/file.hpp"
#include "consensus/storage/wal.hpp"

#include <cstdint>
#include <string>

/// Room for a start on a full volume.
namespace quorumd::storage {

/// Shortens the file until its volume has that much free, but not below `keep_bytes`. The file may be missing. Unlike a
/// removal, this needs no space, and frees the blocks at once.
[[nodiscard]] result<void> shorten_for_room(file_system& fs, const std::string& path, std::uint64_t keep_bytes,
                                            std::uint64_t room_bytes);

/// Frees all blocks of the reserve in the log's directory. The running log fills it again.
[[nodiscard]] result<void> empty_reserve(file_system& fs, const std::string& wal_directory);

/// Frees what a log that is not in use does not need: its reserve, and the segments that hold only dropped entries. The
/// log may lack its snapshots. A damaged log keeps its segments.
[[nodiscard]] result<void> shrink_log(file_system& fs, const std::string& wal_directory, const wal_options& options,
                                      coro::entropy& random);

/// Takes that much room from the reserve of a data directory that is not in use, if the volume lacks it. The start that
/// follows reports any errors.
void make_start_room(file_system& fs, const std::string& data_directory, std::uint64_t room_bytes);

} // namespace quorumd::storage
