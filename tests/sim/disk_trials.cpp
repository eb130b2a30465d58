#include "tests/sim/disk_trials.hpp"

#include "consensus/storage/log_reader.hpp"
#include "consensus/storage/log_seal.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "consensus/storage/wal_format.hpp"
#include "daemon/node/state/recovery/node_recovery.hpp"
#include "tests/sim/log_damage.hpp"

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

constexpr const char* snapshot_directory = "/data/snapshots";
constexpr group_id first_group{1};
constexpr group_id last_group{4}; // no run has more

using storage::recovered_group;

/// Compares two recovered logs, except the commit index and the start, which may move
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
  bool damaged = false;  ///< and the log reports it
  bool lost_end = false; ///< likewise
};

bool forgets(const hard_state& now, const hard_state& before) {
  return now.term < before.term || (now.term == before.term && before.vote && now.vote != before.vote);
}

log_position end_of(const recovered_group& g) {
  return {g.runs.empty() ? g.start.term : g.runs.back().term, g.last};
}

/// Whether a log that has lost its end still knows the vote, and how far it had reached.
bool keeps_promises(const recovered_group& after, const recovered_group& before) {
  return !forgets(after.hard, before.hard) &&
         std::max(end_of(after), after.lost) >= std::max(end_of(before), before.lost);
}

/// With `fetches`, a start gets the snapshots that its log lacks from the other members.
storage::result<recovered_log> recover(memory_files& disk, const storage::wal_options& o, prng p,
                                       const storage::entry_repair& repair = {}, bool fetches = false) {
  std::vector<storage::group_snapshot> snapshots;
  for (group_id each = first_group; each <= last_group; each = each.next()) {
    auto newest = storage::newest_snapshot(disk, snapshot_directory, each);
    if (!newest) return newest.error();
    snapshot_mark mark = newest->newest ? newest->newest->info.mark : snapshot_mark();
    if (fetches)
      if (auto log = storage::log_reader::open(disk, wal_directory, {});
          log && log->recovered(each).start.index > mark.index)
        mark = log->recovered(each).start;
    if (mark.index) snapshots.push_back({each, mark});
  }
  sim_entropy random(p);
  bool lost_end = false;
  const auto refetch = [&lost_end](const storage::lost_end&) {
    lost_end = true;
    return storage::result<void>();
  };
  const auto log = storage::wal::open(disk, wal_directory, o, random, snapshots, {}, repair, refetch);
  if (!log) return log.error();
  const bool damaged = !(*log)->damage().empty() || (*log)->stats().torn_batches != 0;
  for (const recovered_group& g : (*log)->recovered())
    if (g.group == first_group) return recovered_log{g, damaged, lost_end};
  return recovered_log{{}, damaged, lost_end};
}

struct place {
  const stored_segment* of = nullptr;
  std::uint64_t begin = 0;
};

/// The start of the log's last whole batch. If it is the only one in its segment, the start of the segment.
place last_batch(memory_files& disk, const std::vector<stored_segment>& all) {
  for (auto s = all.rbegin(); s != all.rend(); ++s)
    if (const whole_batches b = batches_of(disk, *s); !b.at.empty()) return {&*s, b.at.size() == 1 ? 0 : b.at.back()};
  return {};
}

/// Whether the offset is in a batch that a starting node reads.
bool is_read(memory_files& disk, const std::vector<stored_segment>& all, const stored_segment& s,
             std::uint64_t offset) {
  const place last = last_batch(disk, all);
  if (last.of == nullptr || s.sequence < batches_of(disk, *last.of).oldest) return false;
  // A start copies the last batch into a new segment. It may have crashed before it cut the original off.
  if (const auto next = std::ranges::find(all, s.sequence + 1, &stored_segment::sequence); next != all.end())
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
  o.group = first_group;
  o.slice_bytes = 65536;
  sim_entropy entropy(prng(1));
  node::observer nobody;
  noting_repair repair;
  (void)node::node_recovery(std::move(o), {damaged, entropy, nobody}).run({}, &repair);
  const auto is_missed = [&](const entry& e) { return e.index() <= sound.commit && e.index() > *repair.members_index; };
  return repair.members_index && std::ranges::any_of(sound.configurations, is_missed);
}

} // namespace

std::string disk_trials::damage(const memory_files& disk, bool is_sealed, const wire::local_identity* self) {
  const std::uint64_t way = random_.below(5);
  if (way == 0) return flip_in_snapshot(disk);
  if (way == 1) return lose_end(disk);
  // A full disk may have left no space for a seal.
  return flip_in_log(disk, is_sealed && disk.exists(storage::join(wal_directory, storage::seal_name)), self);
}

std::string disk_trials::lose_end(const memory_files& disk) {
  const prng entropy = random_.fork(random_.next());
  const auto before = recover(*disk.copy(), options_, entropy);
  const auto damaged = disk.copy();
  const std::string what = damage_end(*damaged, random_);
  if (!before || what.empty()) return {};
  const auto after = recover(*damaged, options_, entropy);
  if (!after) return "a log with " + what + " is refused: " + after.error().message();
  // A crash came between the last batch and its seal. promise_checker shows that nobody has heard of that term.
  if (!seal_allows(*disk.copy(), first_group, before->group.hard.term)) return {};
  if (keeps_promises(after->group, before->group)) return {};
  return "a log with " + what + " remembers " + text(after->group) + " instead of " + text(before->group);
}

std::string disk_trials::flip_in_snapshot(const memory_files& disk) {
  const auto damaged = disk.copy();
  const auto all = storage::list_snapshots(*damaged, snapshot_directory, first_group);
  if (!all || all->empty()) return {};
  const std::string& path = all->front().path;
  const std::uint64_t offset = random_.below(disk.contents(path).size());
  damaged->flip(path, offset, static_cast<std::byte>(1U << random_.below(8)));
  const auto newest = storage::newest_snapshot(*damaged, snapshot_directory, first_group);
  ++counters_[counter::flipped_bits];
  if (!newest) return "a flipped bit in a snapshot is reported as: " + newest.error().message();
  if (newest->newest && newest->newest->path == path)
    return "a flipped bit at " + std::to_string(offset) + " of " + path + " was not detected";
  ++counters_[counter::flips_refused];
  return {};
}

std::string disk_trials::flip_in_log(const memory_files& disk, bool is_sealed, const wire::local_identity* self) {
  const prng entropy = random_.fork(random_.next());
  const std::vector<stored_segment> all = segments_of(disk);
  if (all.empty()) return {};
  const stored_segment& hit = all[random_.below(all.size())];
  if (hit.bytes.empty()) return {};
  // A quarter of the hits are in a header, because most of a segment may be empty.
  const auto full = std::find_if(hit.bytes.rbegin(), hit.bytes.rend(), [](std::byte b) { return b != std::byte{0}; });
  const auto used = static_cast<std::uint64_t>(std::distance(full, hit.bytes.rend()));
  const bool header = random_.below(4) == 0;
  const std::uint64_t among = header ? storage::block_bytes : std::max<std::uint64_t>(used, 1);
  std::uint64_t offset = random_.below(std::min<std::uint64_t>(among, hit.bytes.size()));
  const auto mask = static_cast<std::byte>(1U << random_.below(8));

  const auto sound = disk.copy();
  const place last = last_batch(*sound, all);
  if (&hit == last.of && random_.coin()) offset = last.begin + random_.below(128); // no later batch protects this one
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
  if (after->lost_end && keeps_promises(after->group, before->group)) return {};
  // A crash came within a second of that write, or the log reports the damage of a write that promised nothing.
  const bool may_be_lost = !is_sealed || (after->damaged && keeps_promises(after->group, before->group));
  if (may_be_lost && &hit == last.of && offset >= last.begin) {
    const auto shorter = without(last, disk, options_, entropy);
    if (shorter && same(after->group, shorter->group)) return {};
  }
  if (same(after->group, before->group) && after->group.commit >= before->group.commit) {
    if (after->damaged || repaired != 0 || !is_seen) return {};
    return where + " was not detected: the log reports no damage";
  }
  return where + " was not detected: the log remembers " + text(after->group) + " instead of " + text(before->group);
}

std::string disk_trials::cut_power(const memory_files& disk, const hard_state& durable, bool is_damaged,
                                   bool has_dropped_log) {
  if (cuts_.below(4) != 0) return {};
  const auto later = disk.crashed_copy(cuts_.next());
  const auto found = recover(*later, options_, cuts_.fork(cuts_.next()), {}, has_dropped_log);
  ++counters_[counter::power_cuts];
  if (!found) return "the disk would be refused after a power cut: " + found.error().message();
  if (found->lost_end && !is_damaged) return "the log would take a power cut for damage";
  if (!forgets(found->group.hard, durable)) return {};
  return "after a power cut the node would forget term " + std::to_string(durable.term.value()) + ", vote " +
         std::to_string(durable.vote.value()) + ": the log would remember " + text(found->group);
}

} // namespace quorumd::sim
