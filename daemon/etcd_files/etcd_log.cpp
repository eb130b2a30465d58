#include "daemon/etcd_files/etcd_log.hpp"

#include "consensus/types/crc32c.hpp"
#include "daemon/etcd_files/bolt_format.hpp"

#include "stored.pb.h"

#include <utility>

namespace quorumd::etcd_files {
namespace {

constexpr std::uint64_t log_record_bytes_max = std::uint64_t{64} * 1024 * 1024;
constexpr std::size_t kept_bytes_max = std::size_t{64} * 1024 * 1024;
constexpr std::size_t kept_requests_max = 100'000;

class log_reader {
 public:
  explicit log_reader(std::uint64_t after)
      : after_(after) {}

  /// Each record follows its length and is padded to 8 bytes. Zeros follow the last one.
  storage::result<void> read(storage::file& f) {
    std::string bytes;
    for (std::uint64_t at = 0;; at += 8 + (bytes.size() + 7) / 8 * 8) {
      bytes.assign(8, '\0');
      if (auto got = f.read(at, room_in(bytes)); !got) return got.error();
      const std::uint64_t length = number_at<std::uint64_t>(bytes, 0) << 8 >> 8;
      if (length == 0) return {};
      bytes.resize(length <= log_record_bytes_max ? length : 0);
      const auto got = f.read(at + 8, room_in(bytes));
      if (!got) return got.error();
      if (*got != length || !take_record(bytes))
        return storage::error(storage::error_code::corrupt, f.path(),
                              "a record of etcd's log is damaged or incomplete. Start etcd once, so that it repairs "
                              "the log, and stop it with SIGTERM")
            .at(at);
    }
  }

  etcd_log finish() { return std::move(log_); }

 private:
  enum record_kind : std::uint8_t { owner = 1, entry = 2, state = 3, checksum = 4, snapshot = 5 };

  /// One checksum runs through all files. Each file begins with its value so far.
  bool take_record(const std::string& bytes) {
    stored::LogRecord r;
    if (!r.ParseFromString(bytes)) return false;
    crc_ = r.type() == checksum && crc_ == 0 ? r.crc() : crc32c(std::as_bytes(std::span(r.data())), crc_);
    if (crc_ != r.crc()) return false;
    if (r.type() == owner) return take_owner(r.data());
    if (r.type() == state) return take_state(r.data());
    if (r.type() == snapshot) return take_snapshot(r.data());
    return r.type() != entry || take_entry(r.data());
  }

  bool take_owner(const std::string& bytes) {
    stored::LogOwner o;
    if (!o.ParseFromString(bytes)) return false;
    log_.cluster = o.cluster();
    log_.self = o.member();
    return true;
  }

  bool take_state(const std::string& bytes) {
    stored::LogState s;
    if (!s.ParseFromString(bytes)) return false;
    log_.commit = s.commit();
    return true;
  }

  bool take_snapshot(const std::string& bytes) {
    stored::LogSnapshot s;
    if (!s.ParseFromString(bytes)) return false;
    note_term(s.term());
    log_.snapshots.push_back({s.index(), s.term(), {}});
    if (s.has_members()) log_.snapshots.back().member_ids = s.members().SerializeAsString();
    return true;
  }

  bool take_entry(const std::string& bytes) {
    stored::LogEntry e;
    if (!e.ParseFromString(bytes)) return false;
    note_term(e.term());
    drop_from(e.index());
    if (e.type() != 0) {
      log_.member_changes.push_back({e.index(), e.term(), e.data()});
      return true;
    }
    stored::LoggedRequest request;
    if (!request.ParseFromString(e.data())) return false;
    if (request.header().empty())
      log_.has_v2_writes |= request.path().starts_with("/1/") && request.method() != "QGET";
    else if (e.index() > after_)
      keep(e);
    return true;
  }

  void keep(const stored::LogEntry& e) {
    if (log_.has_more_requests) return;
    log_.has_more_requests = kept_bytes_ > kept_bytes_max || log_.requests.size() == kept_requests_max;
    if (log_.has_more_requests) return;
    kept_bytes_ += e.data().size();
    log_.requests.push_back({e.index(), e.term(), e.data()});
  }

  /// An entry replaces the earlier ones from its index on.
  void drop_from(std::uint64_t index) {
    for (auto* entries : {&log_.member_changes, &log_.requests})
      while (!entries->empty() && entries->back().index >= index) entries->pop_back();
  }

  /// A restore or a first start writes term 1. The first leader has term 2.
  void note_term(std::uint64_t term) { log_.was_led |= term > 1; }

  const std::uint64_t after_;
  std::uint32_t crc_ = 0;
  std::size_t kept_bytes_ = 0;
  etcd_log log_;
};

} // namespace

storage::result<std::vector<std::string>> log_files_in(storage::file_system& files, const std::string& folder) {
  const auto names = files.list(folder);
  std::vector<std::string> paths;
  if (!names && names.error().code == storage::error_code::not_found) return paths;
  if (!names) return names.error();
  for (const std::string& name : *names)
    if (name.ends_with(".wal")) paths.push_back(storage::join(folder, name));
  return paths;
}

storage::result<etcd_log> read_etcd_log(storage::file_system& files, const std::vector<std::string>& paths,
                                        std::uint64_t after) {
  log_reader reader(after);
  for (const std::string& path : paths) {
    const auto file = files.open(path, storage::file_system::mode::read);
    if (!file) return file.error();
    if (auto read = reader.read(**file); !read) return read.error();
  }
  return reader.finish();
}

} // namespace quorumd::etcd_files
