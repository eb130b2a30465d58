#include "consensus/storage/reserve.hpp"

#include "consensus/storage/log_reader.hpp"
#include "consensus/storage/wal_format.hpp"
#include "consensus/storage/wal_recovery.hpp"

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

namespace quorumd::storage {

result<void> shorten_for_room(file_system& fs, const std::string& path, std::uint64_t keep_bytes,
                              std::uint64_t room_bytes) {
  if (room_bytes == 0) return {};
  const result<std::uint64_t> free = fs.free_bytes(parent_of(path));
  if (!free) return free.error();
  if (*free >= room_bytes) return {};
  const result<std::unique_ptr<file>> f = fs.open(path, file_system::mode::write);
  if (!f) return f.error().code == error_code::not_found ? result<void>() : result<void>(f.error());
  const result<std::uint64_t> size = (*f)->size();
  if (!size) return size.error();
  if (*size <= keep_bytes) return {};
  const std::uint64_t rest = *size - std::min(*size, room_bytes - *free);
  const result<void> cut = (*f)->truncate(std::max(keep_bytes, rest - rest % block_bytes));
  return cut ? (*f)->sync() : cut;
}

result<void> empty_reserve(file_system& fs, const std::string& wal_directory) {
  return shorten_for_room(fs, join(wal_directory, reserve_name), 0, UINT64_MAX);
}

result<void> shrink_log(file_system& fs, const std::string& wal_directory, const wal_options& options,
                        coro::entropy& random) {
  if (const result<void> emptied = empty_reserve(fs, wal_directory); !emptied) return emptied;
  result<log_reader> log = log_reader::open(fs, wal_directory, {});
  if (!log) return {};
  // Snapshots at the groups' starts make the recovery change nothing but the segments.
  const std::vector<group_snapshot> assumed = log->starts();
  const auto snapshots = [&assumed]() -> result<std::span<const group_snapshot>> { return std::span(assumed); };
  const result<opened_log> opened = recover_log(fs, wal_directory, options, random, snapshots, {}, {}, {});
  if (!opened) return {};
  for (const segment& s : opened->freed) {
    // The blocks of a removed file may become free only later.
    if (const result<void> cut = shorten_for_room(fs, s.path, 0, UINT64_MAX); !cut) return cut;
    if (const result<void> removed = fs.remove(s.path); !removed) return removed;
  }
  return empty_reserve(fs, wal_directory);
}

void make_start_room(file_system& fs, const std::string& data_directory, std::uint64_t room_bytes) {
  const std::string log = join(data_directory, "wal");
  if (const result<std::uint64_t> free = fs.free_bytes(log); !free || *free >= room_bytes) return;
  if (const auto lock = fs.lock(join(data_directory, "LOCK")))
    (void)shorten_for_room(fs, join(log, reserve_name), 0, room_bytes);
}

} // namespace quorumd::storage
