#include "daemon/server/takeover/etcd_member_folder.hpp"

#include "consensus/types/crc32c.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/etcd_files/etcd_database.hpp"
#include "daemon/etcd_files/etcd_layout.hpp"
#include "daemon/etcd_files/etcd_log.hpp"

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <format>
#include <span>
#include <sstream>
#include <string_view>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

namespace quorumd::daemon {
namespace {

constexpr std::string_view pairing_head = "quorumd-etcd-pairing-1";
constexpr std::size_t pairing_bytes_max = 4096;

/// A move within a volume keeps the time at which a file was created, and no copy does. 0 if the volume has none.
std::string birth_of(const std::string& path) {
  struct statx s{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &s) != 0 || (s.stx_mask & STATX_BTIME) == 0) return "0";
  return std::format("{}+{}", s.stx_btime.tv_sec, s.stx_btime.tv_nsec);
}

constexpr std::int64_t ns_per_second = 1'000'000'000;
constexpr const char* placeholder_fingerprint = "placeholder";

/// 0 if it is unknown.
std::int64_t modified_ns(const std::string& path) {
  struct stat s{};
  return ::stat(path.c_str(), &s) == 0 ? s.st_mtim.tv_sec * ns_per_second + s.st_mtim.tv_nsec : 0;
}

storage::result<void> remove_if_there(storage::file_system& files, const std::string& path) {
  const auto removed = files.remove(path);
  if (removed) return files.sync_directory(storage::parent_of(path));
  return removed.error().code == storage::error_code::not_found ? storage::result<void>() : removed;
}

storage::result<void> write_with_folder(storage::file_system& files, const std::string& path,
                                        std::string_view content) {
  if (auto made = files.make_directory(storage::parent_of(path)); !made) return made;
  return storage::replace_file(files, path, std::as_bytes(std::span(content)));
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

bool is_locked(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool locked = ::flock(fd, LOCK_SH | LOCK_NB) != 0;
  ::close(fd);
  return locked;
}

etcd_member_folder::etcd_member_folder(storage::file_system& files, const std::string& data_dir,
                                       const std::string& wal_dir)
    : files_(files)
    , folder_(storage::join(data_dir, "member"))
    , database_(storage::join(folder_, "snap/db"))
    , log_folder_(wal_dir.empty() ? storage::join(folder_, "wal") : wal_dir)
    , mark_file_(storage::join(folder_, "snap/quorumd"))
    , home_file_(storage::join(data_dir, "quorumd.pairing"))
    , origin_file_(storage::join(data_dir, "quorumd.origin")) {}

storage::result<void> etcd_member_folder::look() {
  std::error_code ignored;
  for (const std::string& path : {folder_, storage::parent_of(database_), database_})
    if (std::filesystem::is_symlink(path, ignored) && !std::filesystem::exists(path, ignored))
      return storage::error(storage::error_code::not_found, path,
                            "the target of this link is missing. Mount its volume, or remove the link");
  if (auto seen = look_at_database(); !seen) return seen;
  if (!has_database())
    for (const std::string& folder : {log_folder_, storage::join(folder_, "wal")}) {
      const auto logs = etcd_files::log_files_in(files_, folder);
      if (!logs) return logs.error();
      if (!logs->empty()) content_ = content::only_log;
    }
  return look_at_marks();
}

storage::result<void> etcd_member_folder::look_at_database() {
  content_ = content::nothing;
  const auto file = files_.open(database_, storage::file_system::mode::read);
  if (!file && file.error().code == storage::error_code::not_found) return {};
  if (!file) return file.error();
  if (is_locked(database_))
    return storage::error(storage::error_code::locked, storage::parent_of(folder_),
                          "etcd is running there. Stop it first");
  auto reader = etcd_files::bolt_reader::open(**file);
  if (!reader) return reader.error();
  version_ = std::format("transaction {}, {} bytes", reader->transaction(), reader->bytes());
  content_ = content::database;
  const auto note = [&](const etcd_files::bolt_reader::pair&) {
    content_ = content::placeholder;
    return storage::result<void>();
  };
  return reader->walk(note, etcd_files::placeholder_bucket);
}

storage::result<void> etcd_member_folder::look_at_marks() {
  mark_.reset();
  has_changed_ = matches_origin_ = false;
  auto home = read_pairing(files_, home_file_);
  if (!home) return home.error();
  home_ = std::move(*home);
  if (!has_database()) return {};
  const auto origin = storage::read_small_file(files_, origin_file_, 1024);
  const std::string line = version_ + '\n';
  matches_origin_ = origin && std::ranges::equal(*origin, std::as_bytes(std::span(line)));

  auto mark = read_pairing(files_, mark_file_);
  if (!mark) return mark.error();
  mark_ = !*mark && home_ && !home_->is_marked ? home_ : *mark;
  if (!mark_) return {};
  // The file in the data directory has the database's time as its own. If it still has, no copy has changed the times.
  // They then also tell a database from an equal one that was restored over it.
  if (content_ == content::database && is_at_home() && modified_ns(home_file_) == mark_->written_ns) {
    has_changed_ = modified_ns(database_) != mark_->written_ns || !mark_->database.starts_with(version_);
    return {};
  }
  const auto now = fingerprint();
  if (!now) return now.error();
  has_changed_ = *now != mark_->database;
  return {};
}

bool etcd_member_folder::is_newer_than_origin() const {
  return modified_ns(database_) > modified_ns(origin_file_) + ns_per_second;
}

storage::result<std::string> etcd_member_folder::fingerprint() {
  if (content_ != content::database) return std::string(placeholder_fingerprint);
  const auto file = files_.open(database_, storage::file_system::mode::read);
  if (!file) return file.error();
  std::vector<std::byte> piece(std::size_t{1} << 20);
  std::uint32_t crc = 0;
  for (std::uint64_t at = 0;; at += piece.size()) {
    const auto got = (*file)->read(at, piece);
    if (!got) return got.error();
    crc = crc32c(std::span(piece).first(*got), crc);
    if (*got < piece.size()) return std::format("{}, crc32c {}", version_, crc);
  }
}

/// A mark counts only beside a database, so a new placeholder comes after the marks.
storage::result<etcd_pairing> etcd_member_folder::pair(std::uint64_t id, std::uint64_t starts) {
  const auto print = mark_ && !has_changed_ ? mark_->database : fingerprint();
  if (!print) return print.error();
  etcd_pairing p{.id = id, .starts = starts, .database = *print, .written_ns = modified_ns(database_)};
  if (const auto marked = write_pairing(files_, mark_file_, p); !marked) {
    const bool is_read_only = ::access(storage::parent_of(mark_file_).c_str(), W_OK) != 0;
    if (!is_read_only || content_ != content::database || (mark_ && mark_->is_marked)) return marked.error();
    p.is_marked = false;
  }
  if (auto noted = write_pairing(files_, home_file_, p); !noted) return noted.error();
  const timespec time{.tv_sec = p.written_ns / ns_per_second, .tv_nsec = p.written_ns % ns_per_second};
  const timespec times[] = {time, time};
  // If this fails, the next start compares the checksum.
  if (content_ == content::database) (void)::utimensat(AT_FDCWD, home_file_.c_str(), times, AT_SYMLINK_NOFOLLOW);
  if (auto written = write_placeholders(); !written) return written.error();
  // With this file, a version without marks can still start here.
  if (auto noted = write_with_folder(files_, origin_file_, version_ + '\n'); !noted) return noted.error();
  return p;
}

storage::result<void> etcd_member_folder::write_placeholders() {
  if (content_ == content::database) return {};
  if (content_ != content::placeholder) {
    if (auto written = write_with_folder(files_, database_, etcd_files::placeholder_database()); !written)
      return written;
    if (auto seen = look_at_database(); !seen) return seen;
  }
  const std::string folder = storage::join(folder_, "wal");
  const auto logs = etcd_files::log_files_in(files_, folder);
  if (!logs) return logs.error();
  if (!logs->empty()) return {};
  return write_with_folder(files_, storage::join(folder, "0000000000000000-0000000000000000.wal"), "");
}

storage::result<void> etcd_member_folder::unpair(std::uint64_t id) {
  const auto is_new = [&](const std::optional<etcd_pairing>& p) { return p && p->id == id && p->starts == 1; };
  if (!is_new(mark_) && !is_new(home_)) return {};
  if (auto forgotten = forget_origin(); !forgotten) return forgotten;
  if (is_new(mark_) && mark_->is_marked)
    if (auto removed = remove_if_there(files_, mark_file_); !removed) return removed;
  if (is_new(home_))
    if (auto removed = remove_if_there(files_, home_file_); !removed) return removed;
  return look();
}

storage::result<void> etcd_member_folder::forget_origin() {
  return remove_if_there(files_, origin_file_);
}

} // namespace quorumd::daemon
