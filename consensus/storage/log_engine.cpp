#include "consensus/storage/log_engine.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <utility>

namespace quorumd::storage {
namespace {

constexpr std::size_t heads_bytes_max = 128; // headers and fixed bodies of a write's records
// One batch moves so many bytes of entries, or half of what the last one wrote. A larger entry is moved alone.
constexpr std::size_t moved_bytes_least = std::size_t{64} * 1024;
constexpr std::uint64_t piece_span_max = std::uint64_t{1} << 20;     // read at once from the segment for that
constexpr auto unsynced_seal_every = std::chrono::milliseconds(250); // while the log is busy

} // namespace

error damaged_entry(const std::string& path, std::uint64_t offset, group_id group, log_index index,
                    const entry::parsed& found) {
  const std::string what = found.value ? "this is another entry" : describe(found.error);
  return error(error_code::corrupt, path,
               std::format("{}. It is never served. The next start repairs it with a copy from another member", what))
      .at(offset)
      .of(group, index);
}

log_engine::log_engine(opened_log opened, const wal_options& options, coro::entropy& random, segment_pool& pool)
    : options_(options)
    , random_(random)
    , pool_(pool)
    , current_(std::move(opened.current))
    , segment_id_(opened.segment_id)
    , durable_segment_id_(opened.segment_id)
    , end_(opened.end)
    , opening_end_(opened.end)
    , next_number_(opened.next_number)
    , seal_(std::move(opened.seal))
    , groups_(std::move(opened.groups)) {
  QUORUMD_INVARIANT(!opened.segments.empty() && current_ && seal_, "recovery has started a segment");
  const std::uint64_t next_sequence = opened.segments.back().sequence + 1;
  for (segment& s : opened.segments) segments_.push_back(std::make_shared<segment>(std::move(s)));
  counters_.segments_opened = 1;
  counters_.recovered_batches = opened.recovered_batches;
  counters_.torn_batches = opened.torn_batches;
  pool_.adopt(next_sequence, std::move(opened.spares), std::move(opened.freed));
  pool_.log_reached(end_);
}

std::size_t log_engine::encoded_bytes_max(const storage::write& w) {
  const auto members = [](const snapshot_mark& m) {
    return m.members.voters.size() + m.members.outgoing.size() + m.members.learners.size();
  };
  return heads_bytes_max + entries_bytes(w.entries) + (w.install ? 8 * members(*w.install) : 0);
}

std::size_t log_engine::rest_bytes() const {
  constexpr std::size_t rest_bytes_least = std::size_t{64} * 1024;
  return end_ + rest_bytes_least > options_.segment_bytes ? 0 : options_.segment_bytes - end_ - batch_header_bytes;
}

bool log_engine::must_roll(std::size_t records_bytes) const {
  if (end_ + batch_bytes(records_bytes) <= options_.segment_bytes) return false;
  // A new segment does not help if this one is still empty and the batch exceeds any empty segment.
  return end_ > opening_end_ ||
         block_bytes + batch_bytes(records_bytes + openings_bytes_max()) <= options_.segment_bytes;
}

segment_header log_engine::next_header(const segment& next) {
  QUORUMD_INVARIANT(next.sequence == segments_.back()->sequence + 1, "the sequences of the segments have no gap");
  return {.id = next_segment_id(segment_id_, random_.next()),
          .sequence = next.sequence,
          .oldest = groups_.uses.oldest().value_or(next.sequence), // the new segment repeats every group's state
          .first_number = next_number_,
          .previous_id = segment_id_,
          .previous_end = end_,
          .file_bytes = next.bytes,
          .lost = groups_.lost};
}

void log_engine::encode_openings() {
  for (const auto& [group, log] : groups_.by_id) builder_.add_opening(group, log.opening());
}

void log_engine::encode_truncations(std::vector<truncation>& truncations) {
  std::erase_if(truncations, [&](const truncation& t) {
    const auto it = groups_.by_id.find(t.group);
    if (it == groups_.by_id.end()) return false;
    const group_log& log = it->second;
    const log_index start = std::max(t.keep_from.prev(), log.start().index);
    if (start == log.start().index && t.mark.index <= log.snapshot().index) return true;
    const std::optional<term> start_term = log.term_at(start);
    if (!start_term) return false;
    builder_.add_prefix(t.group, {start, *start_term, t.mark});
    return true;
  });
}

void log_engine::encode(const storage::write& w) {
  if (w.hard) builder_.add_hard_state(w.group, *w.hard);
  if (w.install) builder_.add_install(w.group, *w.install);
  if (!w.entries.empty()) builder_.add_entries(w.group, w.entries);
  if (w.commit) builder_.add_commit(w.group, w.commit);
}

std::size_t log_engine::openings_bytes_max() const {
  std::size_t bytes = 0;
  for (const auto& [group, log] : groups_.by_id)
    bytes += encoded_bytes_max({.install = log.start(), .entries = {}}) +
             encoded_bytes_max({.install = log.snapshot(), .entries = {}});
  return bytes;
}

std::optional<log_engine::roll> log_engine::begin_roll() {
  std::optional<segment_pool::prepared> next = pool_.take();
  if (!next) return std::nullopt;
  segment_header header = next_header(next->where);
  return roll{std::move(*next), std::move(header)};
}

/// If a batch does not fit into the segment, this extends the file before the write. Its blocks are then allocated, so
/// the write cannot hit a full volume half-way.
result<void> log_engine::make_room(std::optional<roll>& opening, std::size_t records_bytes) {
  segment& s = opening ? opening->next.where : *segments_.back();
  const std::uint64_t end = (opening ? block_bytes : end_) + batch_bytes(records_bytes);
  if (end <= s.bytes) return {};
  const result<void> allocated = (opening ? *opening->next.file : *current_).allocate(end);
  if (!allocated) return allocated;
  const std::lock_guard lock(mutex_);
  s.bytes = end;
  return {};
}

void log_engine::encode(const piece& p) {
  builder_.add_moved(p.group, p.first, p.count, p.bytes);
  const std::lock_guard lock(mutex_);
  counters_.moved_bytes += p.bytes.size();
}

result<log_engine::outcome> log_engine::write(std::span<const storage::write> writes,
                                              std::vector<truncation>& truncations) {
  result<outcome> done = write_batches(writes, truncations);
  if (!done || *done != outcome::written) return done;
  if (const result<void> sealed = advance_seal(writes); !sealed) return sealed.error();
  if (!may_move_ && !writes.empty()) {
    const std::lock_guard lock(mutex_);
    may_move_ = true;
  }
  return done;
}

result<log_engine::outcome> log_engine::write_batches(std::span<const storage::write> writes,
                                                      std::vector<truncation>& truncations) {
  if (const std::optional<encoded_batch> batch = std::exchange(interrupted_, std::nullopt)) {
    result<outcome> resumed = persist(*batch);
    if (!resumed || interrupted_ || batch->has_writes) return resumed;
  }
  std::size_t bytes = 0;
  for (const storage::write& w : writes) bytes += encoded_bytes_max(w);
  for (const truncation& t : truncations) bytes += encoded_bytes_max({.install = t.mark, .entries = {}});
  if (!truncations.empty() && must_roll(bytes) && pool_.is_short_of_space()) {
    result<outcome> truncated = truncate_before_roll(truncations);
    if (!truncated || interrupted_ || (writes.empty() && truncations.empty())) return truncated;
  }
  // Moved entries wait for the next segment instead of pushing the writes out of this one.
  const std::size_t beside = !writes.empty() && bytes <= rest_bytes() ? rest_bytes() - bytes : SIZE_MAX;
  const std::optional<piece> moving = take_piece(!writes.empty() || wants_move(), beside);
  if (moving) bytes += heads_bytes_max + moving->bytes.size();
  const bool must = must_roll(bytes);
  std::optional<roll> opening;
  if (must || wants_roll()) opening = begin_roll();
  if (must && !opening) return outcome::starved;
  result<void> room = make_room(opening, bytes + (opening ? openings_bytes_max() : 0));
  if (!room && room.error().code == error_code::no_space && !opening) {
    opening = begin_roll(); // a short segment is followed by one of normal size
    if (opening) room = make_room(opening, bytes + openings_bytes_max());
  }
  if (!room) {
    if (room.error().code != error_code::no_space) return room.error();
    if (opening) pool_.give_back(std::move(opening->next));
    pool_.report_no_space(room.error(), batch_bytes(bytes));
    return outcome::no_room;
  }

  builder_.begin();
  if (opening) encode_openings();
  encode_truncations(truncations);
  if (moving) encode(*moving);
  for (const storage::write& w : writes) encode(w);
  if (builder_.empty() && !opening) return outcome::nothing;
  return commit(opening, !writes.empty());
}

log_seal log_engine::current_seal(sealing how) const {
  return {.segment_id = durable_segment_id_,
          .batch = last_batch(),
          .closed = how == sealing::closed,
          .groups = groups_.ends()};
}

result<void> log_engine::seal(sealing how) {
  const log_seal next = current_seal(how);
  const std::optional<log_seal>& before = seal_->durable();
  if (before && before->batch == next.batch && (before->closed || !next.closed)) return {};
  const result<void> written = seal_->write(next);
  const std::lock_guard lock(mutex_);
  counters_.seal_syncs += 1;
  return written;
}

/// Runs after each batch, before its writes are acknowledged. It syncs only for a term beyond the seal's margin.
result<void> log_engine::advance_seal(std::span<const storage::write> written) {
  const auto is_allowed = [this](const storage::write& w) {
    return seal_->allows(w.group, w.hard ? w.hard->term : term());
  };
  if (!std::ranges::all_of(written, is_allowed)) return seal(sealing::idle);
  if (synced_at_ < sealed_at_ + unsynced_seal_every) return {};
  sealed_at_ = synced_at_;
  return seal_->write_unsynced(current_seal(sealing::idle));
}

bool log_engine::lacks_entries() const {
  const std::lock_guard lock(mutex_);
  return !groups_.lost.empty();
}

/// A new segment frees only what earlier batches have truncated, and it may be the last that the volume has. So the
/// truncations go first, into the current segment, which may grow by a block.
result<log_engine::outcome> log_engine::truncate_before_roll(std::vector<truncation>& truncations) {
  std::size_t bytes = 0;
  for (const truncation& t : truncations) bytes += encoded_bytes_max({.install = t.mark, .entries = {}});
  std::optional<roll> none;
  if (const result<void> room = make_room(none, bytes); !room) {
    if (room.error().code != error_code::no_space) return room.error();
    return outcome::nothing;
  }
  builder_.begin();
  encode_truncations(truncations);
  if (builder_.empty()) return outcome::nothing;
  return commit(none, false);
}

result<log_engine::outcome> log_engine::commit(std::optional<roll>& opening, bool has_writes) {
  if (opening) {
    segment_id_ = opening->header.id;
    current_ = std::move(opening->next.file);
    const std::lock_guard lock(mutex_);
    segments_.push_back(std::make_shared<segment>(std::move(opening->next.where)));
    counters_.segments_opened += 1;
  }
  const std::span<const std::byte> batch = builder_.finish(
      {.segment_id = segment_id_, .number = next_number_, .durable = next_number_ - 1, .length = 0, .records = 0},
      opening ? &opening->header : nullptr);
  return persist({batch, opening ? std::optional(opening->header.oldest) : std::nullopt, has_writes});
}

/// Writes and syncs the batch, and then updates the positions in memory.
result<log_engine::outcome> log_engine::persist(encoded_batch batch) {
  const bool opening = batch.oldest.has_value();
  const std::uint64_t offset = opening ? 0 : end_;
  const std::uint64_t batch_at = opening ? block_bytes : offset;
  QUORUMD_INVARIANT(offset % block_bytes == 0 && batch.bytes.size() % block_bytes == 0,
                    "no batch shares a block with another one, so a torn write harms no durable batch");
  QUORUMD_INVARIANT(offset + batch.bytes.size() <= segments_.back()->bytes,
                    "the space of a batch is allocated before its write");
  const result<bool> written = put(batch.bytes, offset);
  if (!written) return written.error();
  if (!*written) {
    interrupted_ = batch;
    return outcome::no_room;
  }

  end_ = offset + batch.bytes.size();
  if (opening) opening_end_ = end_;
  pool_.log_reached(end_);
  durable_segment_id_ = segment_id_;
  ++next_number_;
  const std::optional<contradiction> wrong = remember(batch_at + batch_builder::records_offset);
  if (wrong)
    return error(error_code::corrupt, current_->path(), std::format("a write contradicts the log: {}", wrong->what))
        .at(batch_at)
        .of(wrong->group, log_index());
  if (opening) free_below(*batch.oldest);
  return outcome::written;
}

result<bool> log_engine::put(std::span<const std::byte> bytes, std::uint64_t offset) {
  const auto not_written = [&](const error& why) -> result<bool> {
    if (why.code != error_code::no_space) return why;
    pool_.want_blocks(why, bytes.size());
    return false;
  };
  const coro::time_point begun = clock_ != nullptr ? clock_->now() : coro::time_point();
  const result<bool> is_through = current_->write_through(offset, bytes);
  if (!is_through) return not_written(is_through.error());
  coro::time_point between = begun; // a write past the page cache counts as the sync
  if (!*is_through) {
    if (const result<void> written = current_->write(offset, bytes); !written) return not_written(written.error());
    between = clock_ != nullptr ? clock_->now() : coro::time_point();
    if (const result<void> synced = current_->sync(); !synced) return synced.error();
  }
  const coro::time_point ended = clock_ != nullptr ? clock_->now() : coro::time_point();
  synced_at_ = ended;

  const std::lock_guard lock(mutex_);
  last_batch_bytes_ = bytes.size();
  counters_.batches += 1;
  counters_.syncs += 1;
  metrics_.write.record(between - begun);
  metrics_.sync.record(ended - between);
  metrics_.batch_bytes.record(bytes.size());
  return true;
}

std::optional<contradiction> log_engine::remember(std::uint64_t records_at) {
  const std::lock_guard lock(mutex_);
  const segment& s = *segments_.back();
  std::optional<contradiction> wrong = apply_batch(groups_, builder_.records(), s.sequence, records_at);
  if (!groups_.lost.empty()) groups_.drop_regained();
  freeable_ = static_cast<std::size_t>(groups_.uses.oldest().value_or(s.sequence) - segments_.front()->sequence);
  return wrong;
}

void log_engine::free_below(std::uint64_t oldest) {
  std::vector<std::shared_ptr<segment>> freed;
  {
    const std::lock_guard lock(mutex_);
    QUORUMD_INVARIANT(oldest <= groups_.uses.oldest().value_or(segments_.back()->sequence),
                      "a freed segment holds no live entry, and is not the one that is written");
    while (segments_.front()->sequence < oldest) {
      freed.push_back(std::move(segments_.front()));
      segments_.pop_front();
    }
    freeable_ -= std::min(freeable_, freed.size());
  }
  for (std::shared_ptr<segment>& s : freed) pool_.free(std::move(s));
}

bool log_engine::roll_would_free() const {
  std::size_t freeable;
  {
    const std::lock_guard lock(mutex_);
    freeable = freeable_;
    // An erasure rolls until it has a clean segment, and once more when all live entries have moved.
    const std::uint64_t clean = pool_.erases_below();
    if (segments_.front()->sequence < clean &&
        (segments_.back()->sequence < clean || groups_.uses.oldest().value_or(clean) >= clean))
      return true;
  }
  return freeable >= 2 || (freeable == 1 && pool_.is_short_of_space());
}

bool log_engine::oldest_should_move() const {
  const std::optional<std::uint64_t> oldest = groups_.uses.oldest();
  if (!oldest || !may_move_) return false;
  if (const std::uint64_t clean = pool_.erases_below(); *oldest < clean) return segments_.back()->sequence >= clean;
  const std::uint64_t segments = segments_.back()->sequence - *oldest + 1;
  // Any roll leaves live entries in the segment before. If they moved, a log that is short of space would roll again.
  return segments > 2 && segments * options_.segment_bytes >
                             2 * groups_.uses.live_bytes() + options_.slack_segments * options_.segment_bytes;
}

bool log_engine::wants_piece() const {
  const std::lock_guard lock(mutex_);
  return !piece_ && oldest_should_move();
}

bool log_engine::wants_move() const {
  if (pool_.erases_below() == 0) return false;
  const std::lock_guard lock(mutex_);
  return piece_.has_value();
}

bool log_engine::has_dropped(group_id group, log_index index) const {
  const std::lock_guard lock(mutex_);
  const auto it = groups_.by_id.find(group);
  return it != groups_.by_id.end() && it->second.start().index >= index;
}

std::uint64_t log_engine::erasure_bytes() const {
  constexpr std::uint64_t new_segments = 4; // the prepared one, two for the rolls, and the next prepared one
  const std::lock_guard lock(mutex_);
  return groups_.uses.live_bytes() + new_segments * options_.segment_bytes;
}

result<void> log_engine::read_piece(file_system& fs) {
  piece p;
  std::shared_ptr<segment> from; // held, so that it is not recycled meanwhile
  {
    const std::lock_guard lock(mutex_);
    if (piece_ || !oldest_should_move()) return {};
    from = segments_[static_cast<std::size_t>(*groups_.uses.oldest() - segments_.front()->sequence)];
    p.group = groups_.uses.group_of_oldest();
    const group_log& log = groups_.by_id.at(p.group);
    p.runs = log.runs_in(from->sequence, std::max(moved_bytes_least, last_batch_bytes_ / 2));
    p.first = std::max(p.runs.front().first, log.start().index.next());
  }
  const std::uint64_t begin = p.runs.front().offset;
  // An earlier move may have placed entries after later ones.
  const auto stop = std::find_if(p.runs.begin() + 1, p.runs.end(), [&](const entry_run& run) {
    return run.offset < begin || run.offset + run.bytes > begin + piece_span_max;
  });
  p.runs.erase(stop, p.runs.end());
  const result<std::unique_ptr<file>> f = fs.open(from->path, file_system::mode::read);
  if (!f) return f.error();
  std::size_t span = 0;
  for (const entry_run& run : p.runs) span = std::max<std::size_t>(span, run.offset + run.bytes - begin);
  const chunk_ref chunk = chunk_ref::allocate(span);
  const std::span<std::byte> all(chunk.data(), span);
  const result<void> got = read_exactly(**f, begin, all);
  if (!got) return got.error();
  for (const entry_run& run : p.runs) {
    std::size_t at = run.offset - begin;
    for (std::uint32_t i = 0; i < run.count; ++i) {
      if (const auto h = read_entry_header(all.subspan(at)); h && h->index < p.first) {
        at += entry_encoded_bytes(h->payload_bytes);
        continue;
      }
      const entry::parsed e = entry::parse(chunk, all.subspan(at), p.group);
      if (!e.value || e.value->index() != run.first + i)
        return damaged_entry(from->path, begin + at, p.group, run.first + i, e);
      const std::span<const std::byte> bytes = e.value->encoded();
      p.bytes.insert(p.bytes.end(), bytes.begin(), bytes.end());
      at += bytes.size();
      ++p.count;
    }
  }
  const std::lock_guard lock(mutex_);
  piece_ = std::move(p);
  return {};
}

/// The entries that were read, if their positions are still the same.
std::optional<log_engine::piece> log_engine::take_piece(bool writing, std::size_t bytes_max) {
  const std::lock_guard lock(mutex_);
  // If no writes arrive, the log does not grow, so nothing needs to move.
  if (!piece_ || !writing || heads_bytes_max + piece_->bytes.size() > bytes_max) return std::nullopt;
  std::optional<piece> taken = std::exchange(piece_, std::nullopt);
  const group_log& log = groups_.by_id.at(taken->group);
  if (pool_.is_erasing() && taken->first <= log.start().index) return std::nullopt; // it has dropped entries
  const bool stands =
      std::all_of(taken->runs.begin(), taken->runs.end(), [&](const entry_run& r) { return log.holds(r); });
  return stands ? std::move(taken) : std::nullopt;
}

log_engine::located log_engine::find(group_id group, log_index first, log_index last, std::size_t bytes_max) const {
  located found;
  const std::lock_guard lock(mutex_);
  const auto it = groups_.by_id.find(group);
  if (it == groups_.by_id.end()) return found;
  it->second.find(first, last, bytes_max, found.runs);
  for (const entry_run& run : found.runs) {
    QUORUMD_INVARIANT(run.segment >= segments_.front()->sequence && run.segment <= segments_.back()->sequence,
                      "the segment of a live entry is not freed");
    found.segments.push_back(segments_[static_cast<std::size_t>(run.segment - segments_.front()->sequence)]);
  }
  return found;
}

std::uint64_t log_engine::logged_since(group_id group, log_index index) const {
  const std::lock_guard lock(mutex_);
  const auto it = groups_.by_id.find(group);
  return it == groups_.by_id.end() ? 0 : it->second.logged_since(index);
}

log_index log_engine::first_within(group_id group, std::uint64_t bytes) const {
  const std::lock_guard lock(mutex_);
  const auto it = groups_.by_id.find(group);
  return it == groups_.by_id.end() ? log_index(1) : it->second.first_within(bytes);
}

void log_engine::add_to(wal_stats& s) const {
  const std::lock_guard lock(mutex_);
  s.batches += counters_.batches;
  s.syncs += counters_.syncs;
  s.seal_syncs += counters_.seal_syncs;
  s.segments_opened += counters_.segments_opened;
  s.recovered_batches += counters_.recovered_batches;
  s.torn_batches += counters_.torn_batches;
  s.moved_bytes += counters_.moved_bytes;
  s.disk_bytes += seal_file_bytes;
  for (const auto& segment : segments_) s.disk_bytes += segment->bytes;
}

void log_engine::add_to(log_metrics& m) const {
  const std::lock_guard lock(mutex_);
  m.write.merge(metrics_.write);
  m.sync.merge(metrics_.sync);
  m.batch_bytes.merge(metrics_.batch_bytes);
}

} // namespace quorumd::storage
