#include "consensus/storage/wal_recovery_impl.hpp"
#include "consensus/types/crc32c.hpp"

#include <algorithm>
#include <format>

namespace quorumd::storage {
namespace {

constexpr const char* lost_entries_advice =
    "with Raft, the next start repairs it if another member holds the entry; otherwise treat this member as lost "
    "(docs/operating/troubleshooting.md says how to go on)";

} // namespace

/// The last damaged entry up to that index that the log still needs; 0 if there is none.
log_index recovery::last_lost(const group_log& log, group_id group, log_index up_to) const {
  log_index last;
  for (const auto& [segment, e] : lost_)
    if (e.header.group == group && e.header.index <= up_to && log.reads_from(e.header.index, segment, e.offset))
      last = std::max(last, e.header.index);
  return last;
}

/// Damaged entries do not matter if the log has overwritten, moved or dropped them.
result<void> recovery::check_lost(const group_logs& groups) {
  for (const auto& [segment, e] : lost_) {
    if (e.header.group == options_.refetched) continue;
    // The copy of the last batch gets a new checksum, which would hide the damage.
    const bool copied = segment == pending_segment_ && e.offset >= pending_offset_;
    const auto log = groups.by_id.find(e.header.group);
    if (copied || (log != groups.by_id.end() && log->second.reads_from(e.header.index, segment, e.offset)))
      needed_.push_back(e);
  }
  if (needed_.empty()) return {};
  const lost_entry& first = needed_.front();
  const std::string more = needed_.size() == 1 ? "" : std::format(", and those of {} more entries", needed_.size() - 1);
  return error(error_code::corrupt, first.path,
               std::format("the payload of an entry is damaged{}, and everything else in the log is whole: {}", more,
                           lost_entries_advice))
      .at(first.offset)
      .of(first.header.group, first.header.index);
}

/// A start removes the proofs that the last batch was durable. If it is interrupted, the next start must not take
/// the damage for an unfinished write, because the batch may hold votes. So the batch gets clean padding. If payloads
/// of the refetched group are damaged, it then gets a checksum that includes them. Their own checksums still fail.
result<void> recovery::restore_pending() {
  if (restored_.empty()) return {};
  const result<std::unique_ptr<file>> f = fs_.open(path_of(pending_segment_), file_system::mode::write);
  if (!f) return f.error();
  result<void> done = (*f)->write(pending_offset_, restored_);
  if (done) done = (*f)->sync();
  if (!done || batch_checksum_holds(restored_)) return done;
  // Only after the sync: the new checksum with the old padding would be damage that nothing explains.
  accept_lost_payloads(restored_);
  done = (*f)->write(pending_offset_, restored_);
  return done ? (*f)->sync() : done;
}

/// An earlier start may have kept damaged entries of the refetched group in a batch with a right checksum.
void recovery::note_kept_damage(const found_segment& s, std::uint64_t offset, std::span<const std::byte> records) {
  if (!options_.refetched) return;
  const std::vector<lost_payload> lost = find_accepted_payloads(records, options_.refetched);
  if (!lost.empty()) note_damage(s, offset, lost);
}

void recovery::note_damage(const found_segment& s, std::uint64_t offset, std::span<const lost_payload> lost) {
  for (const lost_payload& l : lost) lost_.push_back({s.where.sequence, {s.where.path, offset + l.offset, l.header}});
  damage_.push_back(
      error(error_code::corrupt, s.where.path,
            std::format("batch {} is damaged, but the log no longer needs the damaged part", next_number_))
          .at(offset));
}

/// The loss of a last batch is simpler to repair than a damaged entry, unless it takes records of other groups along.
bool recovery::keeps_other_groups(const segment_reader::damaged_batch& d) const {
  const auto is_refetched = [this](const lost_payload& l) { return l.header.group == options_.refetched; };
  if (!std::ranges::all_of(d.lost, is_refetched)) return false;
  record_reader reader(std::span(d.bytes).subspan(batch_header_bytes, peek_batch_header(d.bytes)->length));
  while (const std::optional<record> r = reader.next())
    if (r->group != options_.refetched) return true;
  return false;
}

bool recovery::is_lost(group_id group, const entry& e) const {
  return std::ranges::any_of(lost_, [&](const lost_place& l) {
    return l.entry.header.group == group && l.entry.header.index == e.index() && l.entry.header.term == e.term();
  });
}

result<bool> restore_entry(file_system& fs, const lost_entry& lost, const entry& found) {
  const bool same = read_entry_header(found.encoded()) == lost.header;
  if (!same || crc32c(found.payload()) != lost.header.payload_crc) return false;
  const result<std::unique_ptr<file>> f = fs.open(lost.path, file_system::mode::write);
  if (!f) return f.error();
  std::vector<std::byte> bytes(found.encoded().size() - entry_header_bytes); // including the padding
  std::copy(found.payload().begin(), found.payload().end(), bytes.begin());
  const result<void> written = (*f)->write(lost.offset + entry_header_bytes, bytes);
  if (!written) return written.error();
  const result<void> synced = (*f)->sync();
  if (!synced) return synced.error();
  return true;
}

} // namespace quorumd::storage
