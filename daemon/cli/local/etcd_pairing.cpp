#include "daemon/cli/local/etcd_pairing.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <span>
#include <sstream>
#include <string_view>

namespace quorumd::cli {
namespace {

constexpr std::string_view pairing_head = "quorumd-etcd-pairing-1";
constexpr std::size_t pairing_bytes_max = 4096;

/// A move within a volume keeps the time at which a file was created, and no copy does. 0 if the volume has none.
std::string birth_of(const std::string& path) {
  struct statx s {};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &s) != 0 || (s.stx_mask & STATX_BTIME) == 0) return "0";
  return std::to_string(s.stx_btime.tv_sec) + '+' + std::to_string(s.stx_btime.tv_nsec);
}

} // namespace

storage::result<std::optional<etcd_pairing>> read_pairing(storage::file_system& files, const std::string& path) {
  const auto bytes = storage::read_small_file(files, path, pairing_bytes_max);
  if (!bytes && bytes.error().code == storage::error_code::not_found) return std::optional<etcd_pairing>();
  if (!bytes) return bytes.error();
  std::istringstream text(std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size()));
  etcd_pairing p;
  std::string head, birth;
  text >> head >> birth >> p.id >> p.starts >> p.written_ns >> p.is_marked >> p.is_importing >> std::ws;
  p.is_copy = birth != birth_of(path);
  if (std::getline(text, p.database) && !text.eof() && head == pairing_head) return std::optional(p);
  return storage::error(storage::error_code::corrupt, path,
                        "this file ties the folder 'quorumd' to the folder 'member', and it is damaged or of a later "
                        "version. To continue with the data in 'quorumd', remove 'member', 'quorumd.pairing' and "
                        "'quorumd/etcd-pairing'");
}

storage::result<void> write_pairing(storage::file_system& files, const std::string& path, const etcd_pairing& p) {
  // replace_file() keeps this file, so the content can name its birth.
  const std::string temporary = storage::temporary_of(path);
  if (auto made = files.make_directory(storage::parent_of(path)); !made) return made;
  if (auto file = files.open(temporary, storage::file_system::mode::truncate); !file) return file.error();
  std::ostringstream text;
  text << pairing_head << ' ' << birth_of(temporary) << ' ' << p.id << ' ' << p.starts << ' ' << p.written_ns << ' '
       << p.is_marked << ' ' << p.is_importing << ' ' << p.database << '\n';
  const std::string content = text.str();
  return storage::replace_file(files, path, std::as_bytes(std::span(content)));
}

} // namespace quorumd::cli
