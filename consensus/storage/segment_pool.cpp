#include "consensus/storage/segment_pool.hpp"

#include "consensus/storage/reserve.hpp"
#include "consensus/storage/wal_format.hpp"
#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <format>
#include <span>
#include <utility>

namespace quorumd::storage {
namespace {

constexpr std::size_t piece_bytes_max = std::size_t{128} * 1024;
constexpr std::uint64_t pieces_ahead = 4;
constexpr std::size_t pieces_when_late = 8; // pieces written in one step if the segment is late
constexpr unsigned exhausted_s_max = 3;     // then puts are refused instead of delayed
constexpr unsigned rolls_to_free = 2;       // one segment may have to record a truncation, and the next one frees

/// Segments are filled in pieces of this size, each synced on its own. So a sync of the log never waits for more than
/// one piece.
std::size_t piece_bytes(std::size_t segment_bytes) {
  constexpr std::size_t pieces = 512;
  return std::min(piece_bytes_max, static_cast<std::size_t>(padded_to_block(segment_bytes / pieces)));
}

std::span<const std::byte> zeros(std::size_t bytes) {
  static const std::vector<std::byte> all(piece_bytes_max * pieces_when_late);
  return std::span(all).first(bytes);
}

} // namespace

segment_pool::segment_pool(file_system& fs, std::string directory, const wal_options& options)
    : fs_(fs)
    , directory_(std::move(directory))
    , options_(options)
    , extent_(fs, directory_) {}

void segment_pool::adopt(std::uint64_t next_sequence, std::vector<segment> spares, std::vector<segment> freed) {
  const std::lock_guard lock(mutex_);
  next_sequence_ = next_sequence;
  for (segment& s : spares) {
    QUORUMD_INVARIANT(s.sequence == next_sequence_, "prepared segments follow the log's last one without a gap");
    QUORUMD_INVARIANT(s.bytes == options_.segment_bytes, "a prepared segment has its full size");
    next_sequence_ = s.sequence + 1;
    spares_.push_back(std::move(s));
  }
  for (segment& s : freed) {
    QUORUMD_INVARIANT(s.sequence < next_sequence, "recycling never renames a file onto a freed one");
    freed_.push_back(std::make_shared<const segment>(std::move(s)));
  }
  next_taken_ = next_sequence;
}

void segment_pool::log_reached(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  logged_ += starting_ ? bytes : bytes - std::min(bytes, used_);
  used_ = bytes;
  starting_ = false;
  budget_.log_reached(bytes);
  publish();
}

bool segment_pool::fill_due() const {
  return wanted_ || filled_ >= options_.segment_bytes ||
         filled_ < used_ + used_ / 4 + pieces_ahead * piece_bytes(options_.segment_bytes);
}

void segment_pool::want_segment(need why) {
  const std::lock_guard lock(mutex_);
  wanted_ = ready_.empty();
  log_waits_ = wanted_ && why == need::to_continue;
}

std::optional<segment_pool::prepared> segment_pool::take() {
  const std::lock_guard lock(mutex_);
  if (ready_.empty()) return std::nullopt;
  prepared p = std::move(ready_.front());
  ready_.pop_front();
  QUORUMD_INVARIANT(p.where.sequence == next_taken_, "the log's segments have consecutive sequences");
  QUORUMD_INVARIANT(!starting_, "the log takes a segment only after the one before has a durable batch");
  ++next_taken_;
  starting_ = true;
  budget_.log_took(options_.segment_bytes);
  rolls_granted_ -= std::min(rolls_granted_, 1U);
  return p;
}

void segment_pool::give_back(prepared p) {
  const std::lock_guard lock(mutex_);
  QUORUMD_INVARIANT(starting_ && p.where.sequence + 1 == next_taken_, "only the newest segment goes back, unwritten");
  --next_taken_;
  ready_.push_front(std::move(p));
  starting_ = false;
  budget_.log_freed(options_.segment_bytes);
}

bool segment_pool::has_ready() const {
  const std::lock_guard lock(mutex_);
  return !ready_.empty();
}

void segment_pool::free(std::shared_ptr<const segment> s) {
  const std::lock_guard lock(mutex_);
  QUORUMD_INVARIANT(s->sequence >= freed_below_, "the log frees each segment once, and the oldest first");
  QUORUMD_INVARIANT(!starting_ && s->sequence + 1 < next_taken_,
                    "a segment is freed only by the durable header of a later one");
  freed_below_ = s->sequence + 1;
  budget_.log_freed(s->bytes);
  freed_.push_back(std::move(s));
  rolls_granted_ = 0;
  if (full_) look_ = true;
  publish();
}

void segment_pool::begin_erasure() {
  const std::lock_guard lock(mutex_);
  clean_from_ = next_sequence_;
}

result<void> segment_pool::end_erasure() {
  const result<void> synced = fs_.sync_directory(directory_);
  if (synced) clean_from_ = 0;
  return synced;
}

/// On a full volume, the log needs its old segments more than the erasure.
bool segment_pool::is_reusable(const segment& s) const {
  return s.bytes >= options_.segment_bytes && (full_ || s.sequence >= clean_from_);
}

std::string segment_pool::path_of(std::uint64_t sequence) const {
  return join(directory_, segment_name(sequence));
}

/// The position of the first freed segment that can be reused; freed_.size() if there is none.
std::size_t segment_pool::recyclable() const {
  const auto it =
      std::find_if(freed_.begin(), freed_.end(), [&](const auto& s) { return s.use_count() == 1 && is_reusable(*s); });
  return static_cast<std::size_t>(it - freed_.begin());
}

segment_pool::work segment_pool::choose() const {
  if (!reserve_) return work::find_reserve;
  if (*reserve_ > reserve_to_keep()) return work::shrink_reserve;
  if (filling_ && fill_due()) return work::fill;
  if (ready_.empty() && !filling_) {
    // Spare segments need hardly any space.
    if (!spares_.empty() && !spare_blocked_ && !starting_) return work::open_spare;
    if (spares_.empty() && may_prepare()) {
      if (recyclable() < freed_.size()) return work::recycle;
      // A new file would compete with a snapshot in progress for the last free blocks.
      const std::uint64_t kept = std::min<std::uint64_t>(*reserve_, options_.segment_bytes) + freed_bytes();
      const bool competes = !budget_.writers_fit_beside(kept + options_.segment_bytes);
      if (competes && wanted_ && *reserve_ == options_.segment_bytes) return work::use_reserve;
      const bool yields = competes && budget_.claimed().is_writing && budget_.claimed().relief == log_relief::soon;
      const bool lacks_space = blocked_ || keeps_last_segments();
      if (!lacks_space && !yields) return work::create;
      if (lacks_space && wanted_ && *reserve_ >= options_.segment_bytes) return work::use_reserve;
    }
  }
  if (has_surplus_segment()) return work::remove;
  const auto is_clean = [&](const auto& s) { return s->sequence >= clean_from_; };
  if (is_erasing() && freed_below_ >= clean_from_ && std::ranges::all_of(freed_, is_clean)) return work::end_erasure;
  if (look_) return work::look;
  if (!full_ && missing_reserve() > 0 &&
      budget_.writers_fit_beside(options_.reserve_bytes + prepared_bytes() + freed_bytes()))
    return work::make_reserve;
  return work::none;
}

/// Beyond its budget, the log gets a segment only to free others, or if waiting would not help.
bool segment_pool::may_prepare() const {
  if (budget_.fits_segment()) return true;
  return wanted_ && (!log_waits_ || rolls_granted_ != 0 || !budget_.expects_relief());
}

/// A log that fills its volume cannot free any segment, because only the header of a later segment does that.
bool segment_pool::keeps_last_segments() const {
  return log_waits_ && rolls_granted_ == 0 && !budget_.fits_segment() &&
         budget_.takes_last_segments(*reserve_ + prepared_bytes() + freed_bytes());
}

bool segment_pool::has_surplus_segment() const {
  if (freed_.empty()) return false;
  const std::size_t kept_max = options_.recycle_keep + budget_.claimed().interval_bytes / options_.segment_bytes;
  const bool are_too_many = full_ || freed_.size() > kept_max ||
                            !budget_.snapshots_fit_beside(options_.reserve_bytes + prepared_bytes() + freed_bytes());
  return std::ranges::any_of(freed_,
                             [&](const auto& s) { return s.use_count() == 1 && (are_too_many || !is_reusable(*s)); });
}

/// A snapshot that lacks space gets the reserve but for one segment. It gets that too if it then fits.
std::uint64_t segment_pool::reserve_to_keep() const {
  const std::uint64_t prepared = prepared_bytes();
  if (!budget_.claimed().is_writing || budget_.writers_fit_beside(*reserve_ + prepared)) return reserve_max_;
  const bool takes_all =
      !budget_.writers_fit_beside(options_.segment_bytes + prepared) && budget_.writers_fit_beside(prepared);
  return std::min<std::uint64_t>(reserve_max_, takes_all ? 0 : options_.segment_bytes);
}

/// The segment that is being filled counts in full.
std::uint64_t segment_pool::prepared_bytes() const {
  return (ready_.size() + spares_.size() + (filling_ ? 1 : 0)) * options_.segment_bytes;
}

std::uint64_t segment_pool::freed_bytes() const {
  std::uint64_t sum = 0;
  for (const auto& s : freed_) sum += s->bytes;
  return sum;
}

void segment_pool::publish() {
  if (std::cmp_greater(budget_.headroom_bytes(), options_.segment_bytes / 4)) exhausted_s_ = futile_snapshots_ = 0;
  constexpr auto relaxed = std::memory_order_relaxed;
  headroom_.store(budget_.headroom_bytes(), relaxed);
  delays_puts_.store(!full_ && budget_.delays_puts(), relaxed);
  is_exhausted_.store(full_ || exhausted_s_ != 0, relaxed);
}

std::uint64_t segment_pool::missing_reserve() const {
  return options_.reserve_bytes - std::min<std::uint64_t>(options_.reserve_bytes, reserve_.value_or(0));
}

bool segment_pool::has_work() const {
  const std::lock_guard lock(mutex_);
  return choose() != work::none;
}

result<void> segment_pool::step() {
  work what;
  {
    const std::lock_guard lock(mutex_);
    what = choose();
  }
  switch (what) {
  case work::none:
    return {};
  case work::fill:
    return fill();
  case work::open_spare:
    return open_spare();
  case work::recycle:
    return recycle();
  case work::create:
    return create();
  case work::remove:
    return remove();
  case work::end_erasure:
    return end_erasure();
  case work::find_reserve:
    return find_reserve();
  case work::make_reserve:
    return make_reserve();
  case work::shrink_reserve:
    return shrink_reserve();
  case work::use_reserve:
    return use_reserve();
  case work::look:
    return look();
  }
  return {};
}

void segment_pool::add_spare(segment s, std::uint64_t wal_stats::* counter) {
  const std::lock_guard lock(mutex_);
  QUORUMD_INVARIANT(s.sequence == next_taken_ + ready_.size() + spares_.size(),
                    "prepared segments follow the log's last one without a gap");
  spares_.push_back(std::move(s));
  counters_.*counter += 1;
}

result<std::unique_ptr<file>> segment_pool::make_ready(const segment& s) {
  result<std::unique_ptr<file>> f = fs_.open(s.path, file_system::mode::write);
  if (!f) return f;
  const result<void> cleared = clear_beginning(**f);
  if (!cleared) return cleared.error();
  const result<void> extended = extent_.set(s.sequence);
  if (!extended) return extended.error();
  return f;
}

result<void> segment_pool::open_spare() {
  segment s;
  {
    const std::lock_guard lock(mutex_);
    QUORUMD_INVARIANT(!spares_.empty() && ready_.empty() && !starting_,
                      "the extent passes no segment that lacks a durable batch");
    s = spares_.front();
  }
  result<std::unique_ptr<file>> f = make_ready(s);
  if (!f && f.error().code != error_code::no_space) return f.error();
  const std::lock_guard lock(mutex_);
  if (!f) {
    now_full(f.error(), 2 * block_bytes);
    if (log_waits_) release_blocks(2 * block_bytes);
    spare_blocked_ = true;
    return {};
  }
  spares_.pop_front();
  ready_.push_back({s, std::move(*f)});
  wanted_ = log_waits_ = false;
  return {};
}

result<void> segment_pool::recycle() {
  std::shared_ptr<const segment> old;
  segment fresh;
  {
    const std::lock_guard lock(mutex_);
    const auto it = freed_.begin() + static_cast<std::ptrdiff_t>(recyclable());
    if (it == freed_.end()) return {}; // an erasure has just begun
    old = *it;
    freed_.erase(it);
    QUORUMD_INVARIANT(old.use_count() == 1, "nobody reads a segment that is recycled");
    QUORUMD_INVARIANT(old->bytes >= options_.segment_bytes, "a recycled segment needs no further blocks");
    fresh = {next_sequence_, path_of(next_sequence_), options_.segment_bytes};
    ++next_sequence_;
    if (old->sequence < clean_from_) clean_from_ = next_sequence_;
  }
  const result<void> renamed = fs_.rename(old->path, fresh.path);
  if (!renamed && renamed.error().code == error_code::no_space) { // the directory has no room for the new name
    met_full_volume(renamed.error(), 0);
    {
      const std::lock_guard lock(mutex_);
      --next_sequence_;
    }
    return fs_.remove(old->path);
  }
  if (!renamed) return renamed.error();
  // The name must be durable before the segment is used. Otherwise a restart would find its batches under the old name.
  const result<void> synced = fs_.sync_directory(directory_);
  if (!synced) return synced.error();
  if (old->bytes > fresh.bytes) {
    const result<std::unique_ptr<file>> f = fs_.open(fresh.path, file_system::mode::write);
    if (!f) return f.error();
    const result<void> cut = (*f)->truncate(fresh.bytes);
    if (!cut) return cut.error();
  }
  add_spare(std::move(fresh), &wal_stats::segments_recycled);
  return {};
}

result<void> segment_pool::create() {
  segment fresh;
  {
    const std::lock_guard lock(mutex_);
    fresh = {next_sequence_, path_of(next_sequence_), options_.segment_bytes};
  }
  result<std::unique_ptr<file>> f = fs_.open(fresh.path, file_system::mode::truncate);
  if (!f) {
    if (f.error().code != error_code::no_space) return f.error();
    met_full_volume(f.error(), options_.segment_bytes);
    return {};
  }
  filling_file_ = prepared{std::move(fresh), std::move(*f)};
  const std::lock_guard lock(mutex_);
  ++next_sequence_;
  filling_ = true;
  filled_ = 0;
  return {};
}

result<void> segment_pool::fill() {
  std::uint64_t at;
  std::size_t n = piece_bytes(options_.segment_bytes);
  bool urgent;
  {
    const std::lock_guard lock(mutex_);
    at = filled_;
    urgent = log_waits_; // then one long sync at the end delays no sync of the log
    if (wanted_ || at + pieces_ahead * n < used_) n *= pieces_when_late;
  }
  result<void> done;
  if (at < options_.segment_bytes) {
    n = std::min<std::size_t>(n, options_.segment_bytes - at);
    done = filling_file_->file->write(at, zeros(n));
    if (done && !urgent) done = filling_file_->file->sync();
    const std::lock_guard lock(mutex_);
    filled_ += n;
    if (done) return done;
  } else {
    done = filling_file_->file->sync();
    if (done) done = fs_.sync_directory(directory_);
  }
  prepared p = std::move(*filling_file_);
  filling_file_.reset();
  {
    const std::lock_guard lock(mutex_);
    filling_ = false;
    QUORUMD_INVARIANT(p.where.sequence + 1 == next_sequence_, "one segment is prepared at a time");
    if (!done) --next_sequence_;
  }
  if (done) {
    add_spare(std::move(p.where), &wal_stats::segments_prepared);
    return {};
  }
  // After a failed sync, the cache may show the next start a size that never becomes durable.
  p.file.reset();
  const result<void> removed = fs_.remove(p.where.path);
  if (done.error().code != error_code::no_space) return done;
  if (!removed) return removed;
  met_full_volume(done.error(), options_.segment_bytes);
  return {};
}

result<void> segment_pool::remove() {
  std::shared_ptr<const segment> old;
  {
    const std::lock_guard lock(mutex_);
    // Remove segments first that cannot be reused.
    auto it = std::find_if(freed_.begin(), freed_.end(),
                           [&](const auto& s) { return s.use_count() == 1 && !is_reusable(*s); });
    if (it == freed_.end())
      it = std::find_if(freed_.begin(), freed_.end(), [](const auto& s) { return s.use_count() == 1; });
    if (it == freed_.end()) return {};
    old = *it;
    freed_.erase(it);
    QUORUMD_INVARIANT(old.use_count() == 1, "nobody reads a segment that is removed");
    counters_.segments_removed += 1;
    if (budget_.has_claims()) look_ = true; // a copy may share the file's blocks, which then stay in use
  }
  return fs_.remove(old->path);
}

void segment_pool::met_full_volume(const error& why, std::uint64_t needed) {
  const std::lock_guard lock(mutex_);
  now_full(why, needed);
  blocked_ = true;
}

void segment_pool::now_full(const error& why, std::uint64_t needed) {
  if (!std::exchange(full_, true)) ++counters_.times_full;
  why_ = why.message();
  needed_ = std::max(needed_, needed);
  if (reserve_.value_or(0) > options_.segment_bytes)
    reserve_max_ = std::min<std::uint64_t>(reserve_max_, options_.segment_bytes);
  publish();
}

void segment_pool::run_out_of_headroom() {
  now_full({error_code::no_space, directory_,
            std::format("the log and a snapshot of about {} bytes do not both fit", budget_.claimed().snapshot_bytes)},
           0);
}

/// Finds the reserve of an earlier run of the daemon.
result<void> segment_pool::find_reserve() {
  const result<std::unique_ptr<file>> f = fs_.open(reserve_path(), file_system::mode::read);
  if (!f && f.error().code != error_code::not_found) return f.error();
  const result<std::uint64_t> size = f ? (*f)->size() : result<std::uint64_t>(0);
  if (!size) return size.error();
  const std::lock_guard lock(mutex_);
  reserve_ = *size;
  // It was configured to be larger. It grows again if needed.
  if (*size > std::max(options_.reserve_bytes, options_.segment_bytes)) reserve_max_ = options_.segment_bytes;
  return {};
}

result<void> segment_pool::make_reserve() {
  result<std::unique_ptr<file>> f = fs_.open(reserve_path(), file_system::mode::write);
  if (!f && f.error().code == error_code::not_found) f = fs_.open(reserve_path(), file_system::mode::create);
  result<void> made = f ? (*f)->allocate(options_.reserve_bytes) : result<void>(f.error());
  if (made) made = (*f)->sync();
  if (made) {
    const std::lock_guard lock(mutex_);
    reserve_ = options_.reserve_bytes;
    return {};
  }
  if (made.error().code != error_code::no_space) return made;
  if (f) { // remove the partly allocated file
    const result<void> back = (*f)->truncate(*reserve_);
    if (!back) return back;
  }
  met_full_volume(made.error(), 0);
  return {};
}

result<void> segment_pool::shrink_reserve() {
  std::uint64_t kept;
  {
    const std::lock_guard lock(mutex_);
    kept = reserve_to_keep();
    reserve_max_ = UINT64_MAX;
    if (kept >= *reserve_) return {}; // the snapshot has just ended
  }
  const result<std::unique_ptr<file>> f = fs_.open(reserve_path(), file_system::mode::write);
  if (!f) return f.error();
  const result<void> cut = (*f)->truncate(kept);
  if (!cut) return cut;
  const result<void> synced = (*f)->sync();
  if (!synced) return synced;
  const std::lock_guard lock(mutex_);
  reserve_ = kept;
  if (reserve_max_ >= kept) reserve_max_ = UINT64_MAX;
  return {};
}

/// Uses the blocks of the reserve for the last segment that fits on the volume.
result<void> segment_pool::use_reserve() {
  segment fresh;
  {
    const std::lock_guard lock(mutex_);
    QUORUMD_INVARIANT(*reserve_ >= options_.segment_bytes, "the reserve has the blocks of a whole segment");
    fresh = {next_sequence_, path_of(next_sequence_), options_.segment_bytes};
  }
  const result<void> renamed = fs_.rename(reserve_path(), fresh.path);
  if (!renamed && renamed.error().code == error_code::no_space) { // a new file then gets its blocks
    const result<void> emptied = empty_reserve(fs_, directory_);
    const std::lock_guard lock(mutex_);
    reserve_ = 0;
    look_ = true;
    return emptied;
  }
  if (!renamed) return renamed;
  const result<void> synced = fs_.sync_directory(directory_);
  if (!synced) return synced;
  const std::lock_guard lock(mutex_);
  ++next_sequence_;
  reserve_ = 0;
  spares_.push_back(std::move(fresh));
  return {};
}

result<void> segment_pool::look() {
  std::uint64_t written; // before the measurement, so that a snapshot's progress cannot count twice
  {
    const std::lock_guard lock(mutex_);
    look_ = false;
    written = budget_.claimed().written_bytes;
  }
  const result<std::uint64_t> free = fs_.free_bytes(directory_);
  if (!free) return free.error();
  const std::lock_guard lock(mutex_);
  spare_blocked_ = false;
  free_ = std::min<std::uint64_t>(*free, log_budget::unlimited);
  const std::uint64_t unfilled = filling_ ? options_.segment_bytes - filled_ : 0;
  budget_.measured(free_ + written + *reserve_ + freed_bytes() + prepared_bytes() - unfilled);
  logged_when_measured_ = logged_;
  publish();
  const space_claim& claimed = budget_.claimed();
  if (!full_ && budget_.lacks_segment() && !claimed.is_writing && claimed.relief != log_relief::soon &&
      rolls_granted_ == 0)
    run_out_of_headroom();
  if (!full_ && !blocked_) return {};
  // Try again to prepare a segment if one fits beside the reserve, which is for snapshots. A log that waits has
  // priority over the reserve.
  const bool last_resort = wanted_ && *reserve_ < options_.segment_bytes;
  blocked_ = free_ < options_.segment_bytes + (last_resort ? 0 : missing_reserve());
  if (!full_ || free_ < free_bytes_wanted()) return {};
  if (ready_.empty()) {
    wanted_ = true; // a log without puts does not trigger this itself
    return {};
  }
  full_ = false;
  needed_ = 0;
  exhausted_s_ = futile_snapshots_ = 0;
  why_.clear();
  publish();
  return {};
}

/// The free space with which a full volume accepts puts again. It includes some headroom, so that this lasts.
std::uint64_t segment_pool::free_bytes_wanted() const {
  const std::uint64_t for_log = needed_ + options_.segment_bytes + missing_reserve();
  const std::int64_t lacking = static_cast<std::int64_t>(options_.segment_bytes / 4) - budget_.headroom_bytes();
  return lacking > 0 ? std::max(for_log, free_ + static_cast<std::uint64_t>(lacking)) : for_log;
}

void segment_pool::report_no_space(const error& why, std::uint64_t needed) {
  const std::lock_guard lock(mutex_);
  now_full(why, needed);
  // A short segment grows with the blocks of a reserve that is too small to become the next one.
  if (needed != 0 && reserve_.value_or(0) < options_.segment_bytes) release_blocks(needed);
}

void segment_pool::want_blocks(const error& why, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  now_full(why, bytes);
  release_blocks(bytes);
}

/// Other programs may take what is released, so the last segment goes in parts.
void segment_pool::release_blocks(std::uint64_t bytes) {
  const std::uint64_t held = reserve_.value_or(0);
  if (held == 0 || held > options_.segment_bytes) return;
  reserve_max_ = held - std::min(held, padded_to_block(std::max<std::uint64_t>(bytes, options_.segment_bytes / 8)));
}

void segment_pool::look_again() {
  const std::lock_guard lock(mutex_);
  // Deletes and leases go on while puts wait, and can cause one snapshot after another.
  const bool has_hope = budget_.claimed().is_writing && futile_snapshots_ < 2;
  if (budget_.headroom_bytes() > 0)
    exhausted_s_ = futile_snapshots_ = 0;
  else if (!full_ && !has_hope && ++exhausted_s_ >= exhausted_s_max)
    run_out_of_headroom();
  publish();
  if (full_ || budget_.delays_puts() || (budget_.has_claims() && logged_ != logged_when_measured_)) look_ = true;
}

bool segment_pool::claim_space(group_id group, const space_claim& c) {
  const std::lock_guard lock(mutex_);
  const bool was_writing = budget_.claimed().is_writing;
  const bool has_changed = budget_.claim(group, c);
  if (has_changed) look_ = true;
  if (was_writing && !budget_.claimed().is_writing) ++futile_snapshots_; // until the log has headroom
  publish();
  return has_changed;
}

bool segment_pool::expect_truncation() {
  const std::lock_guard lock(mutex_);
  rolls_granted_ = budget_.fits_segment() ? 0 : rolls_to_free;
  return wanted_;
}

log_budget segment_pool::budget() const {
  return {.headroom_bytes = headroom_,
          .logged_bytes = logged_,
          .segment_bytes = options_.segment_bytes,
          .is_exhausted = is_exhausted_};
}

bool segment_pool::is_short_of_space() const {
  return is_exhausted_ || std::cmp_less(headroom_.load(), options_.segment_bytes);
}

bool segment_pool::accepting_puts() const {
  const std::lock_guard lock(mutex_);
  return !full_;
}

space_status segment_pool::space() const {
  const std::lock_guard lock(mutex_);
  space_status s{.accepting_puts = !full_, .volume = directory_, .needed_bytes = 0, .free_bytes = free_, .message = {}};
  if (!full_) return s;
  s.needed_bytes = free_bytes_wanted();
  s.message = std::format(
      "{}; quorumd refuses puts until the volume of {} has {} bytes free ({} at the last check): free some space, or ",
      why_, directory_, s.needed_bytes, free_);
  // Deletes free space only through a snapshot, and only a group with a claim takes one for that purpose.
  s.message += budget_.has_claims() ? "delete keys and compact" : "enlarge the volume";
  return s;
}

void segment_pool::add_to(wal_stats& s) const {
  const std::lock_guard lock(mutex_);
  s.segments_prepared += counters_.segments_prepared;
  s.segments_recycled += counters_.segments_recycled;
  s.times_full += counters_.times_full;
  s.segments_removed += counters_.segments_removed;
  s.disk_bytes += (ready_.size() + spares_.size()) * options_.segment_bytes + (filling_ ? filled_ : 0);
  s.disk_bytes += freed_bytes() + reserve_.value_or(0);
}

} // namespace quorumd::storage
