#include "daemon/node/state/recovery/node_recovery.hpp"

#include "consensus/storage/log_reader.hpp"
#include "consensus/storage/reserve.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/node/common/members/beginning.hpp"
#include "daemon/node/state/recovery/repair_sources.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/snapshots/witness.hpp"

#include <algorithm>
#include <format>
#include <future>
#include <mutex>
#include <utility>

namespace quorumd::node {
namespace {

/// Adds the damaged snapshots to the log's error, because they may be the reason.
storage::error with_damaged(storage::error e, const std::vector<storage::error>& damaged) {
  if (e.code != storage::error_code::corrupt) return e;
  for (const storage::error& d : damaged) e.detail += std::format(". Passed over: {}", d.message());
  return e;
}

bool lacks_space(const storage::result<void>& r) {
  return !r && r.error().code == storage::error_code::no_space;
}

raft::initial_state initial_of(const storage::wal& log, group_id group,
                               std::span<const storage::group_snapshot> snapshots) {
  raft::initial_state initial;
  for (const storage::recovered_group& g : log.recovered()) {
    if (g.group != group) continue;
    initial.hard = g.hard;
    if (g.start.index) initial.start = g.start;
    initial.runs = g.runs;
    initial.configurations = g.configurations;
    initial.last = g.last;
    initial.commit = g.commit;
    initial.lost = g.lost;
  }
  const auto snapshot = std::ranges::find(snapshots, group, &storage::group_snapshot::group);
  const log_index covered = snapshot != snapshots.end() ? snapshot->mark.index : log_index();
  QUORUMD_INVARIANT(initial.start.index <= covered, "the log's recovery refuses a log without its snapshot");
  initial.applied = covered;
  initial.commit = std::max(initial.commit, covered);
  return initial;
}

} // namespace

storage::result<recovered_node> node_recovery::run(const recovery_progress& progress, peer_repair* repair) {
  out_.self = configured();
  if (auto opened = open_directory(); !opened) return opened.error();
  auto initial = recover_data(progress, repair);
  if (!initial && initial.error().code == storage::error_code::no_space) {
    remove_transfers();
    initial = recover_data(progress, repair);
  }
  if (!initial && initial.error().code == storage::error_code::corrupt) {
    note_missing_snapshots(progress.log);
    if (!damaged_.empty()) initial = recover_with_snapshot(initial.error(), progress, repair);
  }
  if (!initial) return initial.error();
  out_.state.members.begin_with(out_.first);
  if (auto settled = settle_members(*initial); !settled) return settled.error();
  out_.state.members.begin_with(out_.first);
  if (const auto wrong = raft::validate(*initial))
    return storage::error(storage::error_code::corrupt, out_.directory->wal_directory(), *wrong);
  if (auto settled = settle_further(); !settled) return settled.error();
  if (auto read = read_divergence(options_.group, *initial); !read) return read.error();
  out_.core = std::move(*initial);
  return std::move(out_);
}

storage::result<void> node_recovery::read_divergence(group_id group, raft::initial_state& into) const {
  const storage::result<bool> diverged = storage::has_diverged(seams_.files, options_.data_dir, group);
  if (!diverged) return diverged.error();
  into.withdrawn = *diverged;
  return {};
}

storage::result<void> node_recovery::settle_further() {
  for (auto& [group, replica] : out_.further) {
    if (!replica.core.start.index) replica.core.start.members = out_.first.members; // only for the check
    if (const auto wrong = raft::validate(replica.core))
      return storage::error(storage::error_code::corrupt, out_.directory->wal_directory(),
                            std::format("group {}: {}", group.value(), *wrong));
    auto marker = storage::read_corruption_marker(seams_.files, options_.data_dir, group);
    if (!marker) return marker.error();
    replica.corrupt = std::move(*marker);
    if (auto read = read_divergence(group, replica.core); !read) return read;
  }
  return {};
}

/// The directory says which cluster it belongs to, once it exists: the configuration file only begins one.
storage::result<void> node_recovery::open_directory() {
  storage::identity expected = expected_identity();
  const auto found = storage::read_identity(seams_.files, options_.data_dir);
  if (found) expected.cluster = {};
  // The number of a member that was added does not follow from its name.
  if (found && found->beginning_term && found->node_name == expected.node_name)
    out_.self.id = expected.node = found->node;
  auto directory = storage::data_directory::open(seams_.files, options_.data_dir, expected, seams_.entropy, {},
                                                 options_.admin_socket);
  if (!directory) return directory.error();
  out_.directory = std::move(*directory);
  const storage::identity& mine = out_.directory->identity();
  out_.self.cluster = mine.cluster;
  out_.self.incarnation = mine.incarnation;
  out_.self.boot = boot_id(seams_.entropy.next() | 1);
  out_.promised_us = mine.promised_us;
  if (auto noted = out_.directory->promise(seams_.files, options_.promise_us); !noted) return noted;
  auto first = first_members(mine, options_.data_dir, configured().members);
  if (!first) return first.error();
  out_.first = std::move(*first);
  return {};
}

storage::identity node_recovery::expected_identity() const {
  const wire::local_identity& self = configured();
  return {.cluster = self.cluster,
          .cluster_name = self.cluster_name,
          .node = self.id,
          .node_name = self.name,
          .incarnation = {},
          .created = false,
          .beginning = encode_roster(options_.joined ? options_.joined->members : roster_of(self.members)),
          .beginning_term = options_.joined ? options_.joined->term : term(),
          .promised_us = 0};
}

/// Finds the newest members: by the log, or those that the cluster began with.
storage::result<void> node_recovery::settle_members(raft::initial_state& recovered) {
  const membership& applied = out_.state.members;
  roster newest = applied.roster();
  for (const entry& e : recovered.configurations)
    if (auto next = follow(newest, e)) newest = std::move(*next);
  if (!newest.index) {
    if (auto same = check_beginning(); !same) return same;
    // Earlier versions did not store them, and addresses may have changed.
    if (auto noted = out_.directory->note_beginning(seams_.files, encode_roster(out_.first)); !noted) return noted;
  } else {
    const bool unnoted = out_.directory->identity().beginning.empty() && !applied.changed_at();
    if (unnoted && !recovered.configurations.empty())
      if (auto before = members_before(recovered.configurations.front())) out_.first = std::move(*before);
    if (!configured().members.empty()) out_.members_differ = difference(configured().members, newest);
  }
  if (!recovered.start.index) recovered.start.members = out_.first.members;
  out_.self.members = newest.listed();
  out_.self.members_index = newest.index;
  return {};
}

/// As long as the members never changed, a configuration file that lists members must list those that the cluster began
/// with. Another list means that the operator expects other members.
storage::result<void> node_recovery::check_beginning() const {
  const storage::identity expected = expected_identity();
  if (auto same = out_.directory->check_cluster(expected); !same) {
    if (expected.cluster_name != out_.directory->identity().cluster_name) return same;
    return storage::error(
        storage::error_code::foreign, options_.data_dir,
        std::format("cluster {} began with other members, or other witnesses, than cluster.members says: write there "
                    "what it began with, and change the members with 'quorumd member'",
                    expected.cluster_name));
  }
  if (!out_.first.members.voters.empty()) return {};
  return storage::error(
      storage::error_code::foreign, options_.data_dir,
      std::format("an earlier version created this data directory and did not note the members of cluster {}: start "
                  "once with the cluster.members that it began with, in the place of cluster.join",
                  expected.cluster_name));
}

/// An interrupted transfer may have filled the volume. Its file would only save a part of the next transfer.
void node_recovery::remove_transfers() const {
  for (std::uint64_t n = 1; n <= wire::groups_max; ++n)
    (void)storage::remove_received(seams_.files, out_.directory->snapshot_directory(), group_id(n),
                                   log_index(UINT64_MAX));
}

/// A follower may have dropped its log for a snapshot that had not arrived when it ended; see replaced_log.
void node_recovery::note_missing_snapshots(const storage::recovery_progress& progress) {
  auto log = storage::log_reader::open(seams_.files, out_.directory->wal_directory(), progress);
  if (!log) return;
  for (const auto& [group, start] : log->starts())
    if (start.index > covered_[group])
      damaged_[group] = std::max({damaged_[group], start.index, log->recovered(group).snapshot.index});
}

/// Tries again with a snapshot of the other members. Without others, the error is `why`.
node_recovery::start node_recovery::recover_with_snapshot(storage::error why, const recovery_progress& progress,
                                                          peer_repair* repair) {
  const auto others = repair != nullptr ? reaching_others(progress.log) : std::nullopt;
  if (!others) return why;
  for (const auto& [group, index] : damaged_) {
    const snapshot_place place{seams_.files, out_.directory->snapshot_directory(), out_.self.cluster, group};
    const auto fetch = [&, at_least = index] {
      return repair->repair_snapshot(place, at_least, *others, why.message());
    };
    storage::result<void> repaired = fetch();
    if (lacks_space(repaired) &&
        storage::shrink_log(seams_.files, out_.directory->wal_directory(), options_.wal, seams_.entropy))
      repaired = fetch();
    // The older snapshot goes last, because it may be the only record of the other members' addresses.
    if (lacks_space(repaired) && covered_[group] &&
        storage::remove_snapshots_below(place.files, place.directory, group, index))
      repaired = fetch();
    if (repaired) continue;
    if (lacks_space(repaired)) return repaired.error(); // nothing is corrupt, and a later start may succeed
    why.detail += std::format(". The other members could not repair it: {}", repaired.error().message());
    return why;
  }
  return recover_data(progress, repair);
}

/// How to reach the other members before the log is whole. Nothing if there are none.
std::optional<wire::transport_options>
node_recovery::reaching_others(const storage::recovery_progress& progress) const {
  repair_sources sources(out_.first);
  sources.take(out_.state.members.roster());
  for (const roster& r : damaged_rosters_) sources.take(r);
  if (auto log = storage::log_reader::open(seams_.files, out_.directory->wal_directory(), progress))
    sources.take_log(log->recovered(options_.group));
  if (!sources.any()) return std::nullopt;
  wire::transport_options o = options_.transport;
  o.self = out_.self;
  o.self.members = sources.newest().listed();
  o.self.members_index = sources.newest().index;
  o.self.directories = out_.state.members.directories();
  seams_.observer.members_known(o.self.members);
  return o;
}

storage::result<void> node_recovery::accept_loss(const storage::lost_end& lost,
                                                 const storage::recovery_progress& progress) const {
  if (!reaching_others(progress))
    return storage::error(storage::error_code::not_found, {},
                          "There is no other member, so this is the only copy. Copy the data directory. Then restore a "
                          "backup, or run 'quorumd recover' to go on without those writes");
  seams_.observer.log_end_lost(lost.why.message());
  return {};
}

storage::entry_repair node_recovery::repair_with(peer_repair* repair, const storage::recovery_progress& progress) {
  if (repair == nullptr) return {};
  return [this, repair, &progress](std::span<const storage::lost_entry> lost,
                                   const storage::error& why) -> storage::result<void> {
    const auto others = reaching_others(progress);
    if (!others)
      return storage::error(storage::error_code::not_found, {}, "there is no other member, so this is the only copy");
    storage::result<void> restored = repair->repair_entries(lost, *others, why.message());
    if (!restored && restored.error().code == storage::error_code::not_found)
      for (const storage::lost_entry& l : lost)
        damaged_[l.header.group] = std::max(damaged_[l.header.group], l.header.index);
    return restored;
  };
}

node_recovery::start node_recovery::recover_data(const recovery_progress& progress, peer_repair* repair) {
  std::mutex reporting;
  const auto in_turn = [&reporting](const storage::recovery_progress& report) -> storage::recovery_progress {
    return [&reporting, &report](std::uint64_t done, std::uint64_t total) {
      const std::lock_guard lock(reporting);
      if (report) report(done, total);
    };
  };
  const auto how = options_.threads > 1 ? std::launch::async : std::launch::deferred;
  const auto loading = std::async(how, [&] { return recover_snapshots(in_turn(progress.snapshot)); }).share();
  const auto await_snapshots = [&loading]() -> storage::result<std::span<const storage::group_snapshot>> {
    if (!loading.get()) return loading.get().error();
    return std::span(*loading.get());
  };
  const auto refetch = [&](const storage::lost_end& lost) { return accept_loss(lost, progress.log); };
  auto log =
      storage::wal::open_beside(seams_.files, out_.directory->wal_directory(), options_.wal, seams_.entropy,
                                await_snapshots, in_turn(progress.log), repair_with(repair, progress.log), refetch);
  const auto snapshots = await_snapshots();
  if (!snapshots) return snapshots.error();
  if (!log) return with_damaged(log.error(), damaged_snapshots_);
  return take_log(std::move(*log), *snapshots);
}

storage::result<std::vector<storage::group_snapshot>>
node_recovery::recover_snapshots(const storage::recovery_progress& progress) {
  const std::string place = out_.directory->snapshot_directory();
  for (const std::string& each : {place, witness_directory(place)})
    if (auto cleaned = storage::remove_unfinished_snapshots(seams_.files, each); !cleaned) return cleaned.error();
  auto groups = storage::snapshot_groups(seams_.files, place);
  if (!groups) return groups.error();
  damaged_snapshots_.clear();
  damaged_.clear();
  covered_.clear();
  out_.state.store = std::make_unique<kv::store>(options_.store);
  std::vector<storage::group_snapshot> snapshots;
  for (const group_id group : *groups) {
    auto snapshot = recover_snapshot(group, group == options_.group ? out_.state : out_.further[group].state, progress);
    if (!snapshot) return snapshot.error();
    if (*snapshot) snapshots.push_back(std::move(**snapshot));
  }
  // Until a restored member has started, only its snapshots tell that the further groups are not empty.
  for (std::uint64_t n = 2; n <= out_.state.members.roster().groups.count && !out_.state.members.has_records(); ++n)
    if (std::ranges::count(snapshots, group_id(n), &storage::group_snapshot::group) == 0)
      return with_damaged(storage::error(storage::error_code::corrupt, place,
                                         std::format("the snapshot of group {} is damaged or missing", n)),
                          damaged_snapshots_);
  return snapshots;
}

storage::result<std::optional<storage::group_snapshot>>
node_recovery::recover_snapshot(group_id group, applier::state& into, const storage::recovery_progress& progress) {
  storage::result<applier::state> built;
  const auto build = [&](storage::snapshot_reader& file) {
    built = state_builder({}, options_.store, options_.threads).read_all(file, progress);
    return built ? storage::result<void>() : file.verify(); // only a damaged file is passed over
  };
  auto found = storage::read_newest_snapshot(seams_.files, out_.directory->snapshot_directory(), group, build);
  if (!found) return found.error();
  damaged_snapshots_.insert(damaged_snapshots_.end(), found->damaged.begin(), found->damaged.end());
  if (group == options_.group)
    for (const storage::error& d : found->damaged)
      if (const auto members = members_in(seams_.files, d.path)) damaged_rosters_.push_back(members->roster());
  if (found->damaged_index) damaged_[group] = found->damaged_index;
  if (!found->newest) return std::nullopt;
  if (!built) return built.error();
  into = std::move(*built);
  covered_[group] = found->newest->info.mark.index;
  // A crash may have left an older one, whose space the log or the next snapshot needs. That one retries a failure.
  (void)storage::remove_snapshots_below(seams_.files, out_.directory->snapshot_directory(), group, covered_[group]);
  return storage::group_snapshot{.group = group, .mark = found->newest->info.mark};
}

raft::initial_state node_recovery::take_log(std::unique_ptr<storage::wal> log,
                                            std::span<const storage::group_snapshot> snapshots) {
  out_.wal = std::move(log);
  for (const storage::error& d : damaged_snapshots_)
    seams_.observer.snapshot_failed(std::format("{}. It was passed over and nothing is missing, since the log reaches "
                                                "back behind it. The next snapshot takes its place",
                                                d.message()));
  for (const storage::error& d : out_.wal->damage()) seams_.observer.log_damaged(d.message());

  for (const storage::recovered_group& g : out_.wal->recovered())
    if (g.group != options_.group) out_.further[g.group].core = initial_of(*out_.wal, g.group, snapshots);
  raft::initial_state initial = initial_of(*out_.wal, options_.group, snapshots);
  if (!initial.start.index) initial.start.members = out_.first.members;
  return initial;
}

} // namespace quorumd::node
