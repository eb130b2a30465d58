#include "tests/sim/disk_trials.hpp"

#include "consensus/storage/segment_reader.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "consensus/storage/wal_format.hpp"
#include "daemon/node/state/recovery/node_recovery.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::sim {
namespace {

using storage::error_code;
using testing::memory_files;

constexpr const char* wal_directory = "/data/wal";
constexpr const char* snapshot_directory = "/data/snapshots";
constexpr group_id group{1};
constexpr group_id last_group{4}; // no run has more

using storage::recovered_group;

/// Compares two recovered logs, except the commit index, which a log can learn again, and the start, which may move
/// after a damaged entry that a snapshot covers.
bool same(const recovered_group& a, recovered_group b) {
  if (a.start.index > b.start.index && a.start.index <= a.snapshot.index) {
    b.start = a.start;
    while (b.runs.size() > 1 && b.runs[1].first <= a.start.index.next()) b.runs.erase(b.runs.begin());
    if (b.last == b.start.index) b.runs.clear();
    if (!b.runs.empty()) b.runs.front().first = std::max(b.runs.front().first, a.start.index.next());
  }
  return a.hard == b.hard && a.start == b.start && a.last == b.last && a.runs == b.runs;
}

std::string text(const recovered_group& g) {
  return "term " + std::to_string(g.hard.term.value()) + ", vote " + std::to_string(g.hard.vote.value()) +
         ", entries after " + std::to_string(g.start.index.value()) + " to " + std::to_string(g.last.value());
}

/// Repairs damaged entries with copies from the undamaged disk.
storage::entry_repair repair_from(const memory_files& sound, memory_files& disk, std::uint64_t& repaired) {
  return [&](std::span<const storage::lost_entry> lost, const storage::error&) -> storage::result<void> {
    for (const storage::lost_entry& l : lost) {
      const entry_header& h = l.header;
      const std::vector<std::byte> all = sound.contents(l.path);
      const auto payload = std::span(all).subspan(l.offset + entry_header_bytes, h.payload_bytes);
      const auto restored = storage::restore_entry(disk, l, entry::make(h.group, h.term, h.index, h.kind, payload));
      if (!restored) return restored.error();
      if (*restored) ++repaired;
    }
    return {};
  };
}

struct recovered_log {
  recovered_group group;
  bool damaged = false; ///< and the log reports it
};

storage::result<recovered_log> recover(memory_files& disk, const storage::wal_options& o, prng p,
                                       const storage::entry_repair& repair = {}) {
  std::vector<storage::group_snapshot> snapshots;
  for (group_id each = group; each <= last_group; each = each.next()) {
    auto newest = storage::newest_snapshot(disk, snapshot_directory, each);
    if (!newest) return newest.error();
    if (newest->newest) snapshots.push_back({each, newest->newest->info.mark});
  }
  sim_entropy random(p);
  const auto log = storage::wal::open(disk, wal_directory, o, random, snapshots, {}, repair);
  if (!log) return log.error();
  const bool damaged = !(*log)->damage().empty() || (*log)->stats().torn_batches != 0;
  for (const recovered_group& g : (*log)->recovered())
    if (g.group == group) return recovered_log{g, damaged};
  return recovered_log{{}, damaged};
}

struct segment {
  std::string path;
  std::uint64_t sequence = 0;
  std::vector<std::byte> bytes;
};

std::vector<segment> segments_of(const memory_files& disk) {
  std::vector<segment> all;
  for (const std::string& path : disk.paths()) {
    if (!path.starts_with(std::string(wal_directory) + '/')) continue;
    const auto sequence = storage::parse_segment_name(path.substr(path.rfind('/') + 1));
    if (sequence) all.push_back({path, *sequence, disk.contents(path)});
  }
  std::sort(all.begin(), all.end(), [](const segment& a, const segment& b) { return a.sequence < b.sequence; });
  return all;
}

struct place {
  const segment* of = nullptr;
  std::uint64_t begin = 0;
};

/// The offsets of a segment's batches and the end of the last one, and the oldest other segment that the log needs.
struct whole_batches {
  std::vector<std::uint64_t> at;
  std::uint64_t end = 0;
  std::uint64_t oldest = 0;
  std::uint64_t previous_end = 0; ///< the end of the previous segment
};

whole_batches batches_of(memory_files& disk, const segment& s) {
  whole_batches all;
  const auto reader = storage::segment_reader::open(disk, s.path);
  if (!reader || (*reader)->header().state != storage::header_state::good) return all;
  const storage::segment_header h = (*reader)->header().header;
  if (h.sequence != s.sequence) return all;
  all.oldest = h.oldest;
  all.previous_end = h.previous_end;
  std::uint64_t number = h.first_number;
  for (all.end = storage::block_bytes;; ++number) {
    const auto b = (*reader)->read(all.end, {h.id, number});
    if (!b || b->state != storage::segment_reader::found::good) return all;
    all.at.push_back(all.end);
    all.end += b->padded;
  }
}

/// The start of the log's last whole batch. If it is the only one in its segment, the start of the segment.
place last_batch(memory_files& disk, const std::vector<segment>& all) {
  for (auto s = all.rbegin(); s != all.rend(); ++s)
    if (const whole_batches b = batches_of(disk, *s); !b.at.empty()) return {&*s, b.at.size() == 1 ? 0 : b.at.back()};
  return {};
}

/// Whether the offset is in a batch that a starting node reads.
bool is_read(memory_files& disk, const std::vector<segment>& all, const segment& s, std::uint64_t offset) {
  const place last = last_batch(disk, all);
  if (last.of == nullptr || s.sequence < batches_of(disk, *last.of).oldest) return false;
  // A start copies the last batch into a new segment. It may have crashed before it cut the original off.
  if (const auto next = std::ranges::find(all, s.sequence + 1, &segment::sequence); next != all.end())
    if (const whole_batches b = batches_of(disk, *next); !b.at.empty() && offset >= b.previous_end) return false;
  const whole_batches b = batches_of(disk, s);
  return !b.at.empty() && offset >= b.at.front() && offset < b.end;
}

/// The log without its last batch.
storage::result<recovered_log> without(const place& last, const memory_files& disk, const storage::wal_options& o,
                                       prng p) {
  const auto shorter = disk.copy();
  std::vector<std::byte> bytes = last.of->bytes;
  std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(last.begin), bytes.end(), std::byte{0});
  shorter->set_contents(last.of->path, std::move(bytes));
  return recover(*shorter, o, p);
}

/// Repairs nothing, and notes as of which change it would have asked the members.
struct noting_repair final : node::peer_repair {
  std::optional<log_index> members_index; ///< nothing if a change of the members is itself lost

  storage::result<void> repair_snapshot(const node::snapshot_place&, log_index, const wire::transport_options&,
                                        const std::string&) override {
    return storage::error(error_code::stopped, {}, "the trial is over");
  }
  storage::result<void> repair_entries(std::span<const storage::lost_entry> lost, const wire::transport_options& others,
                                       const std::string&) override {
    if (lost.front().header.kind != entry_kind::members) members_index = others.self.members_index;
    return storage::error(error_code::stopped, {}, "the trial is over");
  }
};

/// Whether a start on the damaged disk misses a change of members that the sound log has committed.
bool asks_former_members(memory_files& damaged, const recovered_group& sound, const wire::local_identity& self,
                         const storage::wal_options& wal) {
  node::recovery_options o;
  o.data_dir = "/data";
  o.transport.self = self;
  o.wal = wal;
  o.group = group;
  o.slice_bytes = 65536;
  sim_entropy entropy(prng(1));
  node::observer nobody;
  noting_repair repair;
  (void)node::node_recovery(std::move(o), {damaged, entropy, nobody}).run({}, &repair);
  const auto is_missed = [&](const entry& e) { return e.index() <= sound.commit && e.index() > *repair.members_index; };
  return repair.members_index && std::ranges::any_of(sound.configurations, is_missed);
}

} // namespace

std::string disk_trials::flip_a_bit(const memory_files& disk, const wire::local_identity* self) {
  return random_.below(4) == 0 ? flip_in_snapshot(disk) : flip_in_log(disk, self);
}

std::string disk_trials::flip_in_snapshot(const memory_files& disk) {
  const auto damaged = disk.copy();
  const auto all = storage::list_snapshots(*damaged, snapshot_directory, group);
  if (!all || all->empty()) return {};
  const std::string& path = all->front().path;
  const std::uint64_t offset = random_.below(disk.contents(path).size());
  damaged->flip(path, offset, static_cast<std::byte>(1U << random_.below(8)));
  const auto newest = storage::newest_snapshot(*damaged, snapshot_directory, group);
  ++counters_[counter::flipped_bits];
  if (!newest) return "a flipped bit in a snapshot is reported as: " + newest.error().message();
  if (newest->newest && newest->newest->path == path)
    return "a flipped bit at " + std::to_string(offset) + " of " + path + " was not detected";
  ++counters_[counter::flips_refused];
  return {};
}

std::string disk_trials::flip_in_log(const memory_files& disk, const wire::local_identity* self) {
  const prng entropy = random_.fork(random_.next());
  const std::vector<segment> all = segments_of(disk);
  if (all.empty()) return {};
  const segment& hit = all[random_.below(all.size())];
  if (hit.bytes.empty()) return {};
  // A quarter of the hits are in a header, because most of a segment may be empty.
  const auto full = std::find_if(hit.bytes.rbegin(), hit.bytes.rend(), [](std::byte b) { return b != std::byte{0}; });
  const auto used = static_cast<std::uint64_t>(std::distance(full, hit.bytes.rend()));
  const bool header = random_.below(4) == 0;
  const std::uint64_t among = header ? storage::block_bytes : std::max<std::uint64_t>(used, 1);
  const std::uint64_t offset = random_.below(std::min<std::uint64_t>(among, hit.bytes.size()));
  const auto mask = static_cast<std::byte>(1U << random_.below(8));

  const auto sound = disk.copy();
  const place last = last_batch(*sound, all);
  const bool is_seen = is_read(*sound, all, hit, offset);
  const auto before = recover(*sound, options_, entropy);
  if (!before) return {}; // it would not start anyway, and the node reports that itself
  const auto damaged = disk.copy();
  damaged->flip(hit.path, offset, mask);
  const auto unrepaired = damaged->copy();
  std::uint64_t repaired = 0;
  const auto after = recover(*damaged, options_, entropy, repair_from(disk, *damaged, repaired));
  counters_[counter::flips_repaired] += repaired;
  ++counters_[counter::flipped_bits];
  const std::string where = "a flipped bit at " + std::to_string(offset) + " of " + hit.path;
  if (!after) {
    ++counters_[counter::flips_refused];
    if (after.error().code == error_code::corrupt || after.error().code == error_code::version) return {};
    return where + " is reported as: " + after.error().message();
  }
  if (repaired != 0 && self != nullptr && asks_former_members(*unrepaired, before->group, *self, options_))
    return "the repair of " + where + " does not ask the newest members";
  if (same(after->group, before->group)) {
    // With another segment id, the last batch looks like a remnant. It may have held only a commit index.
    const bool is_in_last_header = &hit == last.of && offset - last.begin < storage::batch_header_bytes;
    if (after->damaged || repaired != 0 || !is_seen || is_in_last_header) return {};
    return where + " was not detected: the log reports no damage";
  }
  if (&hit == last.of && offset >= last.begin) {
    const auto shorter = without(last, disk, options_, entropy);
    if (shorter && same(after->group, shorter->group)) return {};
  }
  return where + " was not detected: the log remembers " + text(after->group) + " instead of " + text(before->group);
}

std::string disk_trials::cut_power(const memory_files& disk, const hard_state& durable) {
  if (cuts_.below(4) != 0) return {};
  const auto later = disk.crashed_copy(cuts_.next());
  const auto found = recover(*later, options_, cuts_.fork(cuts_.next()));
  ++counters_[counter::power_cuts];
  if (!found) return "the disk would be refused after a power cut: " + found.error().message();
  const hard_state& hard = found->group.hard;
  const bool forgot =
      hard.term < durable.term || (hard.term == durable.term && durable.vote && hard.vote != durable.vote);
  if (!forgot) return {};
  return "after a power cut the node would forget term " + std::to_string(durable.term.value()) + ", vote " +
         std::to_string(durable.vote.value()) + ": the log would remember " + text(found->group);
}

} // namespace quorumd::sim
