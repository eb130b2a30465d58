#include "consensus/storage/reserve.hpp"

#include "consensus/storage/wal_format.hpp"

#include <algorithm>
#include <memory>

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

void make_start_room(file_system& fs, const std::string& data_directory, std::uint64_t room_bytes) {
  const std::string log = join(data_directory, "wal");
  if (const result<std::uint64_t> free = fs.free_bytes(log); !free || *free >= room_bytes) return;
  if (const auto lock = fs.lock(join(data_directory, "LOCK")))
    (void)shorten_for_room(fs, join(log, reserve_name), 0, room_bytes);
}

} // namespace quorumd::storage
