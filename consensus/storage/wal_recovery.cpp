#include "consensus/storage/reserve.hpp"
#include "consensus/storage/wal_recovery_impl.hpp"
#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <format>
#include <map>
#include <utility>

namespace quorumd::storage {

void recovery::collect_records(batch_builder& b) const {
  b.begin();
  for (const auto& [group, log] : groups_.by_id) b.add_opening(group, log.opening());
  record_reader reader(pending_);
  while (const std::optional<record> r = reader.next())
    if (!std::holds_alternative<opening_record>(r->body) || !groups_.by_id.contains(r->group))
      b.add_encoded(r->encoded);
}

/// Aligns each group with its newest snapshot. If a crash comes after a snapshot was published and before the log
/// recorded it, the log does not know the snapshot (raft case 62).
result<void> recovery::align(batch_builder& b, group_logs& groups, std::span<const group_snapshot> snapshots) {
  std::map<group_id, snapshot_mark> newest;
  for (const group_snapshot& s : snapshots) newest[s.group] = s.mark;
  for (const auto& [group, log] : groups.by_id) {
    if (group == journal_group || group == options_.refetched) continue;
    const auto s = newest.find(group);
    if (log.start().index.value() == 0 || (s != newest.end() && s->second.index >= log.start().index)) continue;
    return error(
               error_code::corrupt, directory_,
               std::format(
                   "the log begins after entry {}, and no whole snapshot covers the entries before that. Removing "
                   "files does not help. If a sound copy of the snapshot exists, put it back; else keep the directory "
                   "for inspection and treat this member as lost (docs/operating/troubleshooting.md says how to go on)",
                   log.start().index.value()))
        .of(group, log.start().index);
  }
  for (const auto& [group, mark] : newest) {
    const group_log& log = groups.by_id[group];
    if (mark.index <= log.start().index) continue;
    if (log.term_at(mark.index) == std::optional(mark.term)) {
      b.add_commit(group, mark.index);
      // Damaged entries that the snapshot covers may leave the log.
      if (const log_index lost = last_lost(log, group, mark.index))
        b.add_prefix(group, {.start = lost, .start_term = *log.term_at(lost), .mark = mark});
      continue;
    }
    // The crash came after the snapshot was received and before the log recorded it. The snapshot's term was not
    // recorded either, so this node made no promise in that term.
    if (log.hard().term < mark.term) b.add_hard_state(group, {mark.term, node_id()});
    b.add_install(group, mark);
  }
  return {};
}

/// Frees space for the new segment's file: the unused end of the last segment first, and then some of the reserve.
result<void> recovery::make_room() {
  if (const result<void> cut = shorten_last(); !cut) return cut;
  return shorten_for_room(fs_, join(directory_, reserve_name), 0, options_.start_room_bytes);
}

/// If this start is interrupted, the next one must take neither this cut for damage, nor damage for this cut.
result<void> recovery::shorten_last() {
  if (last_ == 0 || end_damage_) return {};
  const result<std::uint64_t> free = fs_.free_bytes(directory_);
  if (!free) return free.error();
  const std::uint64_t kept = end_.offset + deliberate_cut_bytes;
  if (*free >= options_.start_room_bytes || all_.at(last_).where.bytes <= kept) return {};
  const result<std::unique_ptr<file>> f = fs_.open(path_of(last_), file_system::mode::write);
  if (!f) return f.error();
  const result<void> cut = (*f)->truncate(kept);
  return cut ? (*f)->sync() : cut;
}

result<void> recovery::drop_reserve() {
  // The blocks of a removed file may become free only later.
  const result<void> emptied = empty_reserve(fs_, directory_);
  if (!emptied) return emptied;
  const result<void> removed = fs_.remove(join(directory_, reserve_name));
  if (!removed && removed.error().code != error_code::not_found) return removed.error();
  return {};
}

/// Other programs may take whatever stays free, and the next start would then find no room. So the space that this
/// start has freed and does not need goes back to the reserve, up to one segment.
result<void> recovery::refill_reserve() {
  const result<std::uint64_t> free = fs_.free_bytes(directory_);
  if (!free) return free.error();
  const std::uint64_t unneeded = *free - std::min<std::uint64_t>(*free, options_.start_room_bytes);
  const auto bytes =
      std::min<std::uint64_t>({unneeded - unneeded % block_bytes, options_.segment_bytes, options_.reserve_bytes});
  if (bytes == 0) return {};
  const result<std::unique_ptr<file>> f = fs_.open(join(directory_, reserve_name), file_system::mode::create);
  const result<void> made = f ? (*f)->allocate(bytes) : result<void>(f.error());
  if (made) return (*f)->sync();
  return made.error().code == error_code::no_space ? drop_reserve() : made;
}

result<void> recovery::fill_fresh(file& f) {
  static const std::vector<std::byte> zeros(std::size_t{1} << 20);
  const result<void> cleared = clear_beginning(f);
  if (!cleared) return cleared.error();
  const result<std::uint64_t> size = f.size();
  if (!size) return size.error();
  // Blocks that were written once sync much faster later.
  for (std::uint64_t at = *size; at < options_.segment_bytes;) {
    const auto n = static_cast<std::size_t>(std::min<std::uint64_t>(zeros.size(), options_.segment_bytes - at));
    const result<void> filled = f.write(at, std::span(zeros).first(n));
    if (!filled) return filled.error();
    at += n;
    if (progress_) progress_(bytes_done_, bytes_total_);
  }
  return {};
}

/// Gives the new segment its size, durably, because its header will state that size.
result<void> recovery::size_fresh(file& f, std::uint64_t first_bytes) {
  result<void> filled = fill_fresh(f);
  const bool takes_reserve = !filled && filled.error().code == error_code::no_space;
  if (takes_reserve) {
    const result<void> dropped = drop_reserve();
    if (!dropped) return dropped.error();
    filled = fill_fresh(f);
  }
  if (!filled && filled.error().code == error_code::no_space) {
    // A member must be able to start on a full volume, so that keys can be deleted. Its segment then grows as far as
    // there is room.
    filled = f.truncate(first_bytes);
  }
  if (filled) filled = make_room(); // for the files that the rest of the start creates
  if (filled) filled = shorten_for_room(fs_, f.path(), first_bytes, options_.start_room_bytes);
  if (filled) filled = f.allocate(first_bytes); // the first batch may be larger than a segment
  if (filled) filled = f.sync();
  return filled && takes_reserve ? refill_reserve() : filled;
}

result<std::unique_ptr<file>> recovery::fresh_file(const std::string& path) {
  for (const segment& s : unfinished_) {
    const result<void> removed = fs_.remove(s.path);
    if (!removed) return removed.error();
  }
  if (spares_.empty()) {
    result<std::unique_ptr<file>> made = fs_.open(path, file_system::mode::create);
    if (made || made.error().code != error_code::no_space) return made;
    // The free bytes show neither a user's quota nor a lack of inodes.
    if (const result<void> dropped = drop_reserve(); !dropped) return dropped.error();
    return fs_.open(path, file_system::mode::create);
  }
  const segment spare = spares_.front();
  spares_.erase(spares_.begin());
  if (spare.path != path) {
    const result<void> renamed = fs_.rename(spare.path, path);
    if (!renamed) return renamed.error();
  }
  return fs_.open(path, file_system::mode::write);
}

/// Renames prepared segments so that their sequences follow the new segment's. The names must be durable before one is
/// used.
result<void> recovery::renumber_spares(std::uint64_t next) {
  bool renamed_any = false;
  for (segment& s : spares_) {
    if (s.sequence != next) {
      const result<void> renamed = fs_.rename(s.path, path_of(next));
      if (!renamed) return renamed.error();
      renamed_any = true;
      s = {next, path_of(next), s.bytes};
    }
    ++next;
  }
  if (!renamed_any) return {};
  return fs_.sync_directory(directory_);
}

/// Builds the first batch of the new segment, and the state after it. The old log's last batch is still pending.
result<group_logs> recovery::next_groups(batch_builder& b, std::span<const group_snapshot> snapshots) {
  collect_records(b);
  const std::uint64_t records_at = block_bytes + batch_builder::records_offset;
  group_logs groups = groups_;
  const std::optional<contradiction> wrong = apply_batch(groups, b.records(), fresh_sequence(), records_at);
  if (wrong)
    return corrupt_log(path_of(pending_segment_), pending_offset_, wrong->what)
        .of(wrong->group, groups.by_id[wrong->group].last().next());
  for (const auto& [group, log] : groups.by_id) {
    const std::optional<std::string> missing = log.check();
    if (missing) return corrupt_log(directory_, 0, *missing).of(group, log.last());
  }
  const std::size_t aligned_from = b.records_bytes();
  const result<void> aligned = align(b, groups, snapshots);
  if (!aligned) return aligned.error();
  const std::optional<contradiction> misaligned =
      apply_batch(groups, b.records().subspan(aligned_from), fresh_sequence(), records_at + aligned_from);
  if (misaligned) return corrupt_log(directory_, 0, misaligned->what).of(misaligned->group, log_index());
  const result<void> whole = check_lost(groups);
  if (!whole) return whole.error();
  if (const result<void> kept = keep_promises(b, groups); !kept) return kept.error();
  return groups;
}

/// After a lost end, restores the terms and votes, and notes what each group lacks. The new segment makes both durable
/// before the start removes the evidence of the loss.
result<void> recovery::keep_promises(batch_builder& b, group_logs& groups) {
  if (last_ == 0) return {};
  result<std::optional<end_damage>> found = end_damage::find(end_, seal_);
  if (!found) return found.error();
  end_damage_ = std::move(*found);
  groups.lost = all_.at(last_).header.header.lost;
  if (end_damage_) {
    const std::size_t from = b.records_bytes();
    for (const auto& [group, promised] : end_damage_->promises(groups)) {
      const group_log& log = groups.by_id[group];
      const hard_state& has = log.hard();
      if (has.term < promised.hard.term || (has.term == promised.hard.term && !has.vote))
        b.add_hard_state(group, promised.hard);
      if (log.end() == promised.last) b.add_commit(group, promised.commit);
      groups.lost[group] = std::max(groups.lost[group], promised.last);
    }
    const std::uint64_t at = block_bytes + batch_builder::records_offset + from;
    if (const auto wrong = apply_batch(groups, b.records().subspan(from), fresh_sequence(), at))
      return corrupt_log(directory_, 0, wrong->what).of(wrong->group, log_index());
  }
  groups.drop_regained();
  return {};
}

/// Asks the owner whether it can get the entries of a lost end again.
result<void> recovery::accept_loss(const group_logs& groups, const end_repair& refetch) {
  if (!end_damage_) return {};
  lost_end lost{.why = end_damage_->why(), .is_known = end_damage_->is_known(), .groups = {}};
  for (const auto& [group, last] : groups.lost) lost.groups.push_back(group);
  if (lost.is_known && lost.groups.empty()) {
    damage_.push_back(std::move(lost.why));
    return {};
  }
  if (!refetch) return corrupt_log(lost.why.path, end_.offset, lost.why.detail);
  const result<void> accepted = refetch(lost);
  if (accepted) return {};
  lost.why.detail += std::format(", so acknowledged writes may be missing. {}", accepted.error().detail);
  return lost.why;
}

std::vector<recovered_group> recovery::recovered(const group_logs& groups) {
  std::vector<recovered_group> all;
  for (const auto& [group, log] : groups.by_id) {
    all.push_back(log.recovered(group));
    if (const auto lost = groups.lost.find(group); lost != groups.lost.end()) all.back().lost = lost->second;
  }
  return all;
}

/// Returns the result of open_fresh() without writing anything.
result<std::vector<recovered_group>> recovery::check(std::span<const group_snapshot> snapshots) {
  batch_builder builder;
  const result<group_logs> groups = next_groups(builder, snapshots);
  if (!groups) return groups.error();
  return recovered(*groups);
}

result<void> recovery::would_open(std::span<const group_snapshot> snapshots, const end_repair& refetch) {
  batch_builder builder;
  const result<group_logs> groups = next_groups(builder, snapshots);
  if (!groups) return groups.error();
  return accept_loss(*groups, refetch);
}

segment_header recovery::fresh_header(const group_logs& groups) {
  segment_header h{.sequence = fresh_sequence(),
                   .oldest = std::min(fresh_sequence(), groups.uses.oldest().value_or(fresh_sequence())),
                   .first_number = pending_number_ != 0 ? pending_number_ : 1,
                   .previous_id = 0,
                   .previous_end = 0,
                   .lost = groups.lost};
  QUORUMD_INVARIANT(h.oldest >= oldest_, "the new segment needs no segment that the last one has freed");
  if (replaces_last()) {
    h.previous_id = all_.at(last_).header.header.previous_id;
    h.previous_end = all_.at(last_).header.header.previous_end;
  } else if (last_ != 0) {
    h.previous_id = all_.at(last_).header.header.id;
    h.previous_end = pending_offset_;
  }
  h.id = next_segment_id(h.previous_id, random_.next());
  return h;
}

/// Prepares the new segment's file under the next free name.
result<std::unique_ptr<file>> recovery::prepare_fresh(std::uint64_t first_bytes) {
  if (const result<void> restored = restore_pending(); !restored) return restored.error();
  if (const result<void> room = make_room(); !room) return room.error();
  // Prepared segments are renamed now. So lower the extent first: if this start is interrupted, fewer segments may
  // exist.
  if (reached_ > last_) {
    const result<void> lowered = extent_.set(last_);
    if (!lowered) return lowered.error();
  }
  result<std::unique_ptr<file>> f = fresh_file(path_of(last_ + 1));
  if (!f) return f;
  const result<void> sized = size_fresh(**f, first_bytes);
  if (sized) return f;
  f->reset();
  // After a failed sync, the cache may show the next start a size that never becomes durable.
  if (sized.error().code == error_code::io) (void)fs_.remove(path_of(last_ + 1));
  return sized.error();
}

/// Starts the new segment durably. Renames it over the last segment if it replaces that one.
result<std::unique_ptr<file>> recovery::put_fresh(std::unique_ptr<file> prepared, std::span<const std::byte> bytes) {
  result<void> written = prepared->write(0, bytes);
  if (!written && written.error().code == error_code::no_space) { // a copy shares the blocks of a prepared segment
    written = drop_reserve();
    if (written) written = prepared->write(0, bytes);
  }
  if (written) written = prepared->sync();
  if (!written) return written.error();
  result<std::unique_ptr<file>> f = std::move(prepared);
  if (replaces_last()) {
    const result<void> renamed = fs_.rename(path_of(last_ + 1), path_of(last_));
    if (!renamed) return renamed.error();
    f = fs_.open(path_of(last_), file_system::mode::write);
    if (!f) return f;
  }
  const result<void> synced = fs_.sync_directory(directory_);
  if (!synced) return synced.error();
  const result<void> extended = extent_.set(fresh_sequence());
  if (!extended) return extended.error();
  const result<void> renumbered = renumber_spares(fresh_sequence() + 1);
  if (!renumbered) return renumbered.error();
  return f;
}

/// Divides the segments before the new one, whose header is `h`, into needed and free ones.
result<void> recovery::sort_segments(const segment_header& h, opened_log& o) {
  for (std::uint64_t i = oldest_; last_ != 0 && i < h.sequence; ++i) {
    segment s = all_.at(i).where;
    if (i < h.oldest) {
      o.freed.push_back(s);
      continue;
    }
    // Free the prepared space after the old end.
    if (!replaces_last() && i == last_ && s.bytes > h.previous_end) {
      const result<std::unique_ptr<file>> ended = fs_.open(s.path, file_system::mode::write);
      if (!ended) return ended.error();
      const result<void> cut = (*ended)->truncate(h.previous_end);
      if (!cut) return cut;
      // Without this sync, the old last batch might reappear, and the new segment's first batch would not follow it
      // (check_tail()).
      const result<void> synced = (*ended)->sync();
      if (!synced) return synced;
      s.bytes = h.previous_end;
    }
    o.segments.push_back(std::move(s));
  }
  o.freed.insert(o.freed.end(), freed_.begin(), freed_.end());
  o.spares = spares_;
  return {};
}

result<opened_log> recovery::open_fresh(std::span<const group_snapshot> snapshots, const end_repair& refetch) {
  batch_builder builder;
  result<group_logs> groups = next_groups(builder, snapshots);
  if (!groups) return groups.error();
  if (const result<void> accepted = accept_loss(*groups, refetch); !accepted) return accepted.error();
  result<std::unique_ptr<file>> f = prepare_fresh(block_bytes + batch_bytes(builder.records_bytes()));
  if (!f) return f.error();
  const result<std::uint64_t> fresh_bytes = (*f)->size();
  if (!fresh_bytes) return fresh_bytes.error();
  segment_header h = fresh_header(*groups);
  h.file_bytes = *fresh_bytes;
  const std::span<const std::byte> bytes = builder.finish(
      {.segment_id = h.id, .number = h.first_number, .durable = h.first_number - 1, .length = 0, .records = 0}, &h);
  f = put_fresh(std::move(*f), bytes);
  if (!f) return f.error();

  opened_log o;
  const result<void> sorted = sort_segments(h, o);
  if (!sorted) return sorted.error();
  const result<void> sealed =
      seal_file_->write({.segment_id = h.id, .batch = h.first_number, .groups = groups->ends()});
  if (!sealed) return sealed.error();
  o.seal = std::move(seal_file_);
  o.segments.push_back({h.sequence, path_of(h.sequence), *fresh_bytes});
  o.current = std::move(*f);
  o.segment_id = h.id;
  o.end = bytes.size();
  o.next_number = h.first_number + 1;
  o.recovered_batches = batches_;
  o.torn_batches = torn_;
  o.recovered = recovered(*groups);
  o.damage = std::move(damage_);
  o.groups = std::move(*groups);
  return o;
}

result<void> clear_beginning(file& f) {
  static const std::vector<std::byte> zeros(2 * block_bytes);
  const result<void> written = f.write(0, zeros);
  if (!written) return written;
  return f.sync();
}

result<opened_log> recover_log(file_system& fs, const std::string& directory, const wal_options& options,
                               coro::entropy& random, const snapshot_lookup& snapshots,
                               const recovery_progress& progress, const entry_repair& repair,
                               const end_repair& refetch) {
  const result<void> made = fs.make_directory(directory);
  if (!made) return made.error();
  for (bool repaired = false;; repaired = true) {
    recovery r(fs, directory, options, random, progress);
    const result<void> scanned = r.scan();
    if (!scanned) return scanned.error();
    const result<void> replayed = r.replay();
    if (!replayed) return replayed.error();
    const auto newest = snapshots();
    if (!newest) return newest.error();
    result<opened_log> opened = r.open_fresh(*newest, refetch);
    if (opened || r.needed().empty() || !repair || repaired) return opened;
    const result<void> restored = repair(r.needed(), opened.error());
    if (!restored) {
      error why = opened.error();
      why.detail += std::format(". It could not be repaired: {}", restored.error().message());
      return why;
    }
  } // the repaired entries are read again, as after a crash during the repair
}

result<std::vector<recovered_group>> read_log(file_system& fs, const std::string& directory,
                                              std::span<const group_snapshot> snapshots) {
  const wal_options options;
  coro::system_entropy random;
  const recovery_progress progress;
  recovery r(fs, directory, options, random, progress);
  const result<void> scanned = r.scan();
  if (!scanned) return scanned.error();
  const result<void> replayed = r.replay();
  if (!replayed) return replayed.error();
  return r.check(snapshots);
}

} // namespace quorumd::storage
