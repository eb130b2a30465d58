#include "consensus/storage/wal_recovery_impl.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::storage {

error corrupt_log(const std::string& path, std::uint64_t offset, const std::string& what) {
  return error(error_code::corrupt, path, std::format("{}; {}", what, corrupt_log_advice)).at(offset);
}

result<void> recovery::scan() {
  const result<std::vector<std::string>> names = fs_.list(directory_);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    const std::optional<std::uint64_t> sequence = parse_segment_name(name);
    if (!sequence) continue;
    const result<std::unique_ptr<segment_reader>> reader = open_segment(path_of(*sequence));
    if (!reader) return reader.error();
    const parsed_segment_header header = (*reader)->header();
    if (header.state == header_state::other_version)
      return error(error_code::version, path_of(*sequence),
                   std::format("the segment has format version {}, and this needs {}{}", header.version,
                               wal_format_version,
                               header.version < wal_format_version
                                   ? ": 'quorumd serve' upgrades the data directory when it starts"
                                   : ": use the version that wrote it"));
    all_[*sequence] = {{*sequence, path_of(*sequence), (*reader)->bytes()}, header};
  }
  const result<std::optional<std::uint64_t>> reached = extent_.read();
  if (!reached) return reached.error();
  reached_ = reached->value_or(0);
  result<std::optional<log_seal>> seal = seal_file_->read();
  if (!seal) return seal.error();
  seal_ = std::move(*seal);
  const result<void> found = find_last();
  if (!found) return found.error();
  const result<void> whole = check_extent();
  if (!whole) return whole.error();
  return check_chain();
}

/// The extent passes a segment only when its first batch is durable. Versions with wholly random ids did not wait.
bool recovery::extent_proves_start(std::uint64_t sequence, const segment_header& nearest) const {
  return reached_ > sequence && nearest.id == next_segment_id(nearest.previous_id, nearest.id);
}

result<void> recovery::check_extent() const {
  if (last_ == 0 && reached_ != 0)
    return corrupt_log(
        directory_, 0,
        std::format("the log is missing{}. It had reached segment {}: bring back any files that were moved away",
                    all_.empty() ? "" : ", or the beginning of each segment is damaged", segment_name(reached_)));
  if (last_ == 0 && seal_) return corrupt_log(directory_, 0, "the log has a seal, but its segments are missing");
  for (std::uint64_t sequence = last_ + 1; sequence <= reached_; ++sequence) {
    const auto s = all_.find(sequence);
    // A ready segment has the two blocks that clear_beginning() wrote.
    if (s == all_.end() || s->second.where.bytes < 2 * block_bytes || (s->second.started() && s->second.is_cut_short()))
      return corrupt_log(
          path_of(sequence), 0,
          "the segment is missing, empty or cut short, and it may have held acknowledged entries and votes");
  }
  if (last_ == 0 || !extent_proves_start(last_ + 1, all_.at(last_).header.header)) return {};
  return corrupt_log(path_of(last_ + 1), 0,
                     "the header or the first batch of the segment is damaged, but both were durable");
}

result<bool> recovery::opening_is_torn(const found_segment& s) {
  const result<std::unique_ptr<segment_reader>> reader = open_segment(s.where.path);
  if (!reader) return reader.error();
  const segment_header& h = s.header.header;
  const result<segment_reader::batch> b = (*reader)->read(block_bytes, {h.id, h.first_number});
  if (!b) return b.error();
  if (b->state == segment_reader::found::good) return false;
  const result<std::string> proof = find_durable(**reader, s, block_bytes, h.first_number);
  if (!proof) return proof.error();
  if (proof->empty()) return true;
  const auto readable = (*reader)->read_damaged(block_bytes, {h.id, h.first_number});
  if (!readable) return readable.error();
  if (*readable) return false;
  return corrupt_log(s.where.path, block_bytes,
                     std::format("{}, but {} says that batch {} was durable", b->why, *proof, h.first_number));
}

result<void> recovery::find_last() {
  for (auto it = all_.rbegin(); it != all_.rend(); ++it) {
    if (!it->second.started()) continue;
    const result<bool> torn = opening_is_torn(it->second);
    if (!torn) return torn.error();
    if (*torn) {
      if (newest_torn_)
        return corrupt_log(it->second.where.path, block_bytes,
                           "the first batch is damaged, and a later segment exists");
      torn_ += 1;
      newest_torn_ = true;
      tail_end_ = it->second.header.header.previous_end;
      continue;
    }
    last_ = it->first;
    oldest_ = it->second.header.header.oldest;
    if (oldest_ > last_)
      return corrupt_log(it->second.where.path, 0,
                         std::format("the header of the segment says that the log begins at segment {}, which is later",
                                     segment_name(oldest_)));
    break;
  }
  if (last_ == 0 && tail_end_ == 0) return check_never_started();
  if (last_ == 0)
    return corrupt_log(
        directory_, 0,
        "the first batch of the newest segment is damaged, and the segments before it are freed or missing");
  if (newest_torn_) {
    const auto next = all_.find(last_ + 1);
    if (next == all_.end() || !next->second.started() ||
        next->second.header.header.previous_id != all_.at(last_).header.header.id)
      return corrupt_log(path_of(last_ + 1), 0, "a segment of the log is missing or its header is damaged");
  }
  return {};
}

result<void> recovery::check_never_started() {
  for (const auto& [sequence, s] : all_) {
    const result<std::unique_ptr<segment_reader>> reader = open_segment(s.where.path);
    if (!reader) return reader.error();
    const result<std::optional<std::uint64_t>> proof = (*reader)->find_proof_without_header();
    if (!proof) return proof.error();
    if (*proof) return corrupt_log(s.where.path, 0, damaged_header_text);
  }
  return {};
}

result<void> recovery::check_chain() {
  for (std::uint64_t sequence = oldest_; last_ != 0 && sequence <= last_; ++sequence) {
    const auto it = all_.find(sequence);
    if (it == all_.end() && newest_torn_ && sequence < all_.at(last_ + 1).header.header.oldest)
      return corrupt_log(path_of(last_ + 1), block_bytes,
                         "the first batch is damaged, and the log has already freed segments before it");
    if (it == all_.end())
      return corrupt_log(path_of(sequence), 0,
                         std::format("the segment is missing, and segment {} needs it", segment_name(last_)));
    const segment_header& h = it->second.header.header;
    if (!it->second.started())
      return corrupt_log(path_of(sequence), 0, "the header of the segment is damaged, but later segments exist");
    if (sequence > oldest_ && h.previous_id != all_.at(sequence - 1).header.header.id)
      return corrupt_log(path_of(sequence), 0, "the segment does not follow the one before it");
    bytes_total_ += it->second.where.bytes;
  }
  for (const auto& [sequence, s] : all_) {
    if (last_ != 0 && sequence >= oldest_ && sequence <= last_) continue;
    if (sequence <= last_)
      freed_.push_back(s.where);
    else if (s.where.bytes == options_.segment_bytes)
      spares_.push_back(s.where);
    else
      unfinished_.push_back(s.where);
  }
  return {};
}

result<void> recovery::replay() {
  if (last_ == 0) return {};
  next_number_ = all_.at(oldest_).header.header.first_number;
  for (std::uint64_t sequence = oldest_; sequence <= last_; ++sequence) {
    const bool is_last = sequence == last_;
    const std::uint64_t end = is_last ? tail_end_ : all_.at(sequence + 1).header.header.previous_end;
    const result<void> done = replay_segment(all_.at(sequence), end, is_last);
    if (!done) return done.error();
  }
  QUORUMD_INVARIANT(pending_segment_ == last_, "the last segment has a whole first batch");
  return {};
}

result<void> recovery::replay_segment(const found_segment& s, std::uint64_t end_at_least, bool is_last) {
  const result<std::unique_ptr<segment_reader>> reader = open_segment(s.where.path);
  if (!reader) return reader.error();
  const segment_header& h = s.header.header;
  if (h.first_number != next_number_)
    return corrupt_log(s.where.path, 0,
                       std::format("the segment begins with batch {} and not {}", h.first_number, next_number_));
  std::uint64_t offset = block_bytes;
  while (is_last || offset < end_at_least) {
    const segment_reader::expected e{h.id, next_number_};
    const result<segment_reader::batch> b = (*reader)->read(offset, e);
    if (!b) return b.error();
    if (b->state == segment_reader::found::good) {
      note_kept_damage(s, offset, b->records);
      const result<void> taken = take_batch(s, offset, b->records);
      if (!taken) return taken.error();
    } else {
      const result<std::string> proof =
          offset < end_at_least ? std::string("the next segment") : find_durable(**reader, s, offset, next_number_);
      if (!proof) return proof.error();
      const result<bool> taken =
          proof->empty() ? take_sealed(**reader, s, offset, e) : take_damaged(**reader, s, offset, e);
      if (!taken) return taken.error();
      if (!*taken && !proof->empty()) return refuse(**reader, s, offset, b->why, *proof);
      if (!*taken) {
        if (b->state == segment_reader::found::damaged) torn_ += 1;
        return check_later_files();
      }
    }
    offset += b->padded;
    bytes_done_ += b->padded;
    if (progress_) progress_(bytes_done_, bytes_total_);
  }
  if (offset != end_at_least)
    return corrupt_log(s.where.path, end_at_least, "the segment's recorded end is inside a batch");
  bytes_done_ += s.where.bytes - std::min(s.where.bytes, offset);
  return {};
}

bool recovery::is_sealed(const found_segment& s, std::uint64_t number) const {
  return seal_ && seal_->segment_id == s.header.header.id && number <= seal_->batch;
}

/// No later batch calls this one durable. It is taken if it is sealed, and only its padding or payloads of the
/// refetched group are damaged. Otherwise the log ends here.
result<bool> recovery::take_sealed(segment_reader& reader, const found_segment& s, std::uint64_t offset,
                                   const segment_reader::expected& e) {
  end_ = {.path = s.where.path, .offset = offset, .batch = pending_number_, .is_file_short = s.is_cut_short()};
  if (!is_sealed(s, next_number_)) return false;
  const result<std::optional<segment_reader::damaged_batch>> d = reader.read_damaged(offset, e);
  if (!d) return d.error();
  end_.next_has_headers = d->has_value();
  if (!*d || !((*d)->lost.empty() || keeps_other_groups(**d))) return false;
  return take_damaged(reader, s, offset, e);
}

/// Describes the proof that the batch at this offset was durable: a later batch in this segment, or for the first batch
/// also the extent or the seal. Empty if there is no proof.
result<std::string> recovery::find_durable(segment_reader& reader, const found_segment& s, std::uint64_t offset,
                                           std::uint64_t number) {
  if (offset == block_bytes && extent_proves_start(s.where.sequence, s.header.header)) return extent_.name();
  if (offset == block_bytes && is_sealed(s, number)) return std::string("the seal");
  const result<std::optional<std::uint64_t>> proof = reader.find_proof(offset, s.header.header.id, number);
  if (!proof) return proof.error();
  return *proof ? std::format("the batch at offset {}", **proof) : std::string();
}

error recovery::refuse(segment_reader& reader, const found_segment& s, std::uint64_t offset, const std::string& why,
                       const std::string& proof) const {
  return name_entry(reader, offset,
                    corrupt_log(s.where.path, offset,
                                std::format("{}, but {} says that batch {} was durable", why, proof, next_number_)));
}

/// If only payloads of a durable batch are damaged, the replay can use it. It notes the damaged entries, and decides at
/// the end whether the log needs them. If only the next file proves that the batch was durable, this does not apply:
/// the batch may be incomplete, and its number may have been used again.
result<bool> recovery::take_damaged(segment_reader& reader, const found_segment& s, std::uint64_t offset,
                                    const segment_reader::expected& e) {
  constexpr std::size_t damage_max = 4096;
  const result<std::optional<segment_reader::damaged_batch>> d = reader.read_damaged(offset, e);
  if (!d) return d.error();
  if (!*d || damage_.size() + lost_.size() + (*d)->lost.size() > damage_max) return false;
  note_damage(s, offset, (*d)->lost);
  const std::span<const std::byte> all((*d)->bytes);
  const result<void> taken = take_batch(s, offset, all.subspan(batch_header_bytes, peek_batch_header(all)->length));
  if (!taken) return taken.error();
  restored_ = (*d)->bytes;
  return true;
}

/// A segment with a damaged header looks as if it was never started, although the log continues in it.
result<void> recovery::check_later_files() {
  const std::uint64_t next_id = next_segment_id(all_.at(last_).header.header.id, 0);
  for (const auto& [sequence, later] : all_) {
    if (sequence <= last_ || later.started()) continue;
    const result<std::unique_ptr<segment_reader>> reader = open_segment(later.where.path);
    if (!reader) return reader.error();
    const result<segment_reader::batch> first = (*reader)->read(block_bytes, {});
    if (!first) return first.error();
    const bool has_id = first->state == segment_reader::found::good && first->header.number >= pending_number_;
    // The first batch is written with the header, so it proves only the loss of an earlier batch.
    const std::uint64_t from = has_id && first->header.durable >= next_number_ ? block_bytes : 2 * block_bytes;
    auto proof = (*reader)->find_proof(from, next_id, pending_number_, inherited_id_mask);
    // Before 0.7.0, ids inherited nothing.
    if (proof && !*proof && has_id) proof = (*reader)->find_proof(from, first->header.segment_id, pending_number_);
    if (!proof) return proof.error();
    if (*proof) return corrupt_log(later.where.path, 0, damaged_header_text);
  }
  return {};
}

/// Adds the group and entry that a damaged batch concerns: from a whole entry in it, otherwise the first entry after
/// the log's readable part.
error recovery::name_entry(segment_reader& reader, std::uint64_t offset, error e) const {
  constexpr std::uint64_t look_at = std::uint64_t{1} << 20;
  const result<std::optional<entry_header>> entry = reader.find_entry(offset, offset + look_at);
  if (entry && *entry) return std::move(e).of((*entry)->group, (*entry)->index);
  group_logs groups = groups_;
  if (apply_batch(groups, pending_, 0, 0) || groups.by_id.empty()) return e;
  const auto& [group, log] = *groups.by_id.begin();
  return std::move(e).of(group, log.last().next());
}

result<void> recovery::take_batch(const found_segment& s, std::uint64_t offset, std::span<const std::byte> records) {
  QUORUMD_INVARIANT(s.where.sequence >= pending_segment_ && offset % block_bytes == 0, "batches are replayed in order");
  const result<void> applied = apply_pending();
  if (!applied) return applied.error();
  pending_.assign(records.begin(), records.end());
  restored_.clear();
  pending_number_ = next_number_++;
  pending_segment_ = s.where.sequence;
  pending_offset_ = offset;
  batches_ += 1;
  return {};
}

result<void> recovery::apply_pending() {
  if (pending_number_ == 0) return {};
  const std::optional<contradiction> wrong =
      apply_batch(groups_, pending_, pending_segment_, pending_offset_ + batch_header_bytes);
  if (!wrong) return {};
  return corrupt_log(path_of(pending_segment_), pending_offset_,
                     std::format("batch {}: {}", pending_number_, wrong->what))
      .of(wrong->group, groups_.by_id[wrong->group].last().next());
}

result<group_logs> recovery::replayed() {
  if (const result<void> applied = apply_pending(); !applied) return applied.error();
  for (const auto& [group, log] : groups_.by_id)
    if (const std::optional<std::string> missing = log.check())
      return corrupt_log(directory_, 0, *missing).of(group, log.last());
  return std::move(groups_);
}

} // namespace quorumd::storage
