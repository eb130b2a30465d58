#include "daemon/etcd_files/etcd_directory.hpp"

#include "daemon/etcd_files/bolt_format.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/etcd_files/etcd_layout.hpp"

#include "stored.pb.h"

namespace quorumd::etcd_files {
namespace {

/// Facts about etcd's log.
struct log_survey {
  std::uint64_t applied = 0; ///< by the database
  bool has_entries = false;
  bool was_led = false;  ///< the first leader has term 2
  bool has_more = false; ///< a request after `applied`, or a record that cannot be read

  /// False: the record is unreadable, or has such a request.
  bool take(const std::string& bytes) {
    constexpr int entry_record = 2;
    stored::LogRecord record;
    stored::LogEntry entry;
    stored::LoggedRequest request;
    if (!record.ParseFromString(bytes)) return false;
    if (record.type() != entry_record) return true;
    if (!entry.ParseFromString(record.data())) return false;
    has_entries = true;
    was_led |= entry.term() > 1;
    if (entry.index() <= applied || entry.type() != 0) return true;
    return request.ParseFromString(entry.data()) && request.header().empty();
  }

  /// Each record follows its length and is padded to 8 bytes. Zeros follow the last one.
  storage::result<void> read(storage::file& f) {
    constexpr std::uint64_t record_bytes_max = std::uint64_t{64} * 1024 * 1024;
    std::string bytes;
    for (std::uint64_t at = 0; !has_more; at += 8 + (bytes.size() + 7) / 8 * 8) {
      bytes.assign(8, '\0');
      if (auto got = f.read(at, room_in(bytes)); !got) return got.error();
      const std::uint64_t length = number_at<std::uint64_t>(bytes, 0) << 8 >> 8;
      if (length == 0) break;
      bytes.resize(length <= record_bytes_max ? length : 0);
      has_more = bytes.empty() || !storage::read_exactly(f, at + 8, room_in(bytes)) || !take(bytes);
    }
    return {};
  }
};

} // namespace

std::string database_in(const std::string& data_dir) {
  return storage::join(data_dir, "member/snap/db");
}

storage::result<std::string> doubt_about(storage::file_system& files, const std::string& data_dir, bool alone) {
  const auto database = files.open(database_in(data_dir), storage::file_system::mode::read);
  if (!database) return database.error();
  auto reader = bolt_reader::open(**database);
  if (!reader) return reader.error();
  log_survey log;
  std::size_t members = 0;
  const auto note = [&](const bolt_reader::pair& p) {
    if (p.bucket == "members" && !p.key.empty()) ++members;
    if (p.key == "consistent_index") log.applied = from_big_endian(p.value);
    return storage::result<void>();
  };
  for (const char* bucket : {"members", "meta"})
    if (auto walked = reader->walk(note, bucket); !walked) return walked.error();

  const std::string folder = storage::join(data_dir, "member/wal");
  const auto names = files.list(folder);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    if (!name.ends_with(".wal")) continue;
    const auto file = files.open(storage::join(folder, name), storage::file_system::mode::read);
    if (!file) return file.error();
    if (auto read = log.read(**file); !read) return read.error();
  }
  if (log.was_led && (members != 1 || !alone)) return std::string("other members may have later writes");
  if (log.has_more) return std::string("its log has requests that its database may lack");
  return log.has_entries ? std::string() : "its log is not in " + folder;
}

} // namespace quorumd::etcd_files
