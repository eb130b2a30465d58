#include "consensus/storage/older_log.hpp"

#include "consensus/storage/wal_recovery_impl.hpp"
#include "consensus/types/crc32c.hpp"

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

namespace quorumd::storage {
namespace {

constexpr std::uint32_t first_version = 1;
constexpr std::size_t batch_bytes_wanted = std::size_t{1} * 1024 * 1024;

/// Reads entries of version 1 at the positions that a replay found.
class older_entries {
 public:
  older_entries(file_system& fs, const std::string& directory, const payload_upgrade& upgrade)
      : fs_(fs)
      , directory_(directory)
      , upgrade_(upgrade) {}

  /// Appends the run's entries after `start`.
  result<void> read(group_id group, const entry_run& run, log_index start, std::vector<entry>& out) {
    if (const result<void> opened = open(run.segment); !opened) return opened;
    bytes_.resize(run.bytes);
    if (const result<void> got = read_exactly(*file_, run.offset, bytes_); !got) return got;
    std::span<const std::byte> rest(bytes_);
    for (std::uint32_t i = 0; i < run.count; ++i) {
      const std::uint64_t offset = run.offset + run.bytes - rest.size();
      const std::optional<entry_header> h = read_entry_header(rest);
      const auto damaged = [&](const char* what) {
        return corrupt_log(file_->path(), offset, what).of(group, run.first + i);
      };
      if (!h || h->index != run.first + i || entry_encoded_bytes(h->payload_bytes) > rest.size())
        return damaged("this is another entry");
      const std::span<const std::byte> payload = rest.subspan(entry_header_bytes, h->payload_bytes);
      rest = rest.subspan(entry_encoded_bytes(h->payload_bytes));
      if (h->index <= start) continue;
      if (crc32c(payload) != h->payload_crc) return damaged("the checksum of the entry's payload is wrong");
      auto upgraded = upgrade_(h->kind, payload);
      if (!upgraded) return error(upgraded.error()).of(group, h->index);
      out.push_back(entry::make(group, h->term, h->index, h->kind, *upgraded));
    }
    return {};
  }

 private:
  result<void> open(std::uint64_t segment) {
    if (file_ && segment == segment_) return {};
    result<std::unique_ptr<file>> f = fs_.open(join(directory_, segment_name(segment)), file_system::mode::read);
    if (!f) return f.error();
    file_ = std::move(*f);
    segment_ = segment;
    return {};
  }

  file_system& fs_;
  const std::string& directory_;
  const payload_upgrade& upgrade_;
  std::unique_ptr<file> file_;
  std::uint64_t segment_ = 0;
  std::vector<std::byte> bytes_;
};

/// Writes a log with one segment, batch by batch.
class segment_writer {
 public:
  segment_writer(std::unique_ptr<file> f, std::uint64_t id)
      : file_(std::move(f))
      , header_{.id = id, .sequence = 1, .oldest = 1, .first_number = 1, .previous_id = 0, .previous_end = 0} {
    batch_.begin();
  }

  [[nodiscard]] batch_builder& batch() { return batch_; }
  /// Writes the batch durably and begins the next one.
  result<void> flush() {
    const std::span<const std::byte> bytes =
        batch_.finish({.segment_id = header_.id, .number = number_, .durable = number_ - 1, .length = 0, .records = 0},
                      number_ == 1 ? &header_ : nullptr);
    if (const result<void> written = file_->write(end_, bytes); !written) return written;
    if (const result<void> synced = file_->sync(); !synced) return synced;
    end_ += bytes.size();
    ++number_;
    batch_.begin();
    return {};
  }

 private:
  std::unique_ptr<file> file_;
  const segment_header header_;
  batch_builder batch_;
  std::uint64_t number_ = 1;
  std::uint64_t end_ = 0;
};

result<void> copy_entries(group_id group, const group_log& log, older_entries& from, segment_writer& to,
                          const recovery_progress& progress) {
  std::vector<entry_run> runs;
  log.find(log.start().index.next(), log.last(), std::numeric_limits<std::size_t>::max(), runs);
  std::vector<entry> entries;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    if (const result<void> got = from.read(group, runs[i], log.start().index, entries); !got) return got;
    if (entries.empty() || (i + 1 != runs.size() && entries_bytes(entries) < batch_bytes_wanted)) continue;
    to.batch().add_entries(group, entries);
    if (const result<void> written = to.flush(); !written) return written;
    entries.clear();
    if (progress) progress(i + 1, runs.size());
  }
  return {};
}

} // namespace

result<bool> has_older_log(file_system& fs, const std::string& directory) {
  const result<std::vector<std::string>> names = fs.list(directory);
  if (!names && names.error().code == error_code::not_found) return false;
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (!parse_segment_name(name)) continue;
    const auto reader = segment_reader::open(fs, join(directory, name));
    if (!reader && reader.error().code == error_code::corrupt) continue; // shorter than a header
    if (!reader) return reader.error();
    const parsed_segment_header& h = (*reader)->header();
    if (h.state == header_state::other_version && h.version < wal_format_version) return true;
    if (h.state == header_state::good) return false; // all segments have the same version
  }
  return false;
}

result<std::vector<recovered_group>> upgrade_log(file_system& fs, const std::string& directory, const std::string& to,
                                                 coro::entropy& random, const payload_upgrade& upgrade,
                                                 const recovery_progress& progress) {
  const wal_options options;
  recovery r(fs, directory, options, random, progress, first_version);
  if (const result<void> scanned = r.scan(); !scanned) return scanned.error();
  if (const result<void> read = r.replay(); !read) return read.error();
  const result<group_logs> logs = r.replayed();
  if (!logs) return logs.error();

  result<std::unique_ptr<file>> f = fs.open(to, file_system::mode::truncate);
  if (!f) return f.error();
  segment_writer out(std::move(*f), next_segment_id(0, random.next() | 1));
  for (const auto& [group, log] : logs->by_id) {
    opening_record o = log.opening();
    o.commit = o.start.index; // the entries follow, so none of them overwrites a committed one
    out.batch().add_opening(group, o);
  }
  if (const result<void> written = out.flush(); !written) return written.error();
  older_entries entries(fs, directory, upgrade);
  for (const auto& [group, log] : logs->by_id)
    if (const result<void> copied = copy_entries(group, log, entries, out, progress); !copied) return copied.error();
  for (const auto& [group, log] : logs->by_id) out.batch().add_commit(group, log.commit());
  if (const result<void> written = out.flush(); !written) return written.error();
  return recovery::recovered(*logs);
}

} // namespace quorumd::storage
