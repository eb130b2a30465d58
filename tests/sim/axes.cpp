#include "tests/sim/axes.hpp"
#include "daemon/kv/value_delta.hpp"

#include <algorithm>
#include <array>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

/// Connections and disks transfer more at a time.
void allow_megabytes(plan& o) {
  // Each KiB counts as a visit, and a value is applied in one step.
  o.visit_cost = std::min<coro::duration>(o.visit_cost, 1us);
  for (std::size_t* bytes : {&o.network.read_max, &o.network.write_max, &o.network.buffer_bytes}) *bytes = 262144;
  o.transport.read_bytes = 262144;
  // Otherwise a line transfers one MiB a second, which is too slow for the clients' deadlines.
  o.transport.unsent_bytes_max = 131072;
  o.wal.segment_bytes = 524288;
  o.group.snapshots.every_bytes = std::max(o.group.snapshots.every_bytes, std::uint64_t{2} << 20);
  o.group.snapshots.every_entries = std::max<std::uint64_t>(o.group.snapshots.every_entries, 120);
  o.group.transfers.chunk_bytes = 65536;
  o.group.transfers.window_bytes = o.group.transfers.chunk_bytes * 16;
  for (std::size_t* bytes : {&o.group.snapshots.slice_bytes, &o.group.transfers.slice_bytes})
    *bytes = std::max<std::size_t>(*bytes, 65536);
}

/// With hundreds of keys, some of the smallest limits would make a run last for minutes.
void allow_many_keys(plan& o) {
  o.group.snapshots.every_entries = std::max<std::uint64_t>(o.group.snapshots.every_entries, 20);
  o.group.snapshots.slice_bytes = std::max<std::size_t>(o.group.snapshots.slice_bytes, 4096);
  o.group.transfers.slice_bytes = std::max<std::size_t>(o.group.transfers.slice_bytes, 65536);
  o.wal.segment_bytes = std::max<std::size_t>(o.wal.segment_bytes, 32768);
  for (std::size_t* bytes : {&o.network.read_max, &o.network.write_max}) *bytes = std::max<std::size_t>(*bytes, 1000);
  o.port = {};
  if (o.lasting == lasting_fault::unread) o.port.session.queue_bytes_max = std::size_t{1} << 20;
}

/// The faults last longer and come less often, and so do the clients' requests.
void stretch(plan& o, coro::duration trouble) {
  const std::int64_t times = std::max<std::int64_t>(trouble / o.trouble, 1);
  for (coro::duration* d : {&o.trouble, &o.fault_pause_most, &o.line_pause_most, &o.change_pause_most,
                            &o.garble_pause_most, &o.down_most, &o.hold_pause_most})
    *d *= times;
  o.slow_times = std::min<std::int64_t>(o.slow_times, 300); // one step may apply a hundred puts
  o.load.clients = std::min<std::uint64_t>(o.load.clients, 12);
  o.load.think_most = std::max<coro::duration>(o.load.think_most, 50ms) * times;
}

/// A long run consists mostly of heartbeats.
void beat_slowly(plan& o) {
  raft::options& r = o.group.raft;
  r.election_ticks = std::max<std::uint32_t>(r.election_ticks, 30);
  r.heartbeat_ticks = std::max<std::uint32_t>(r.heartbeat_ticks, 5);
  if (o.lease_ticks != 0) o.lease_ticks = std::max(o.lease_ticks, 2 * r.heartbeat_ticks + 1);
}

void have_keyspaces(plan& o, prng p) {
  allow_many_keys(o);
  o.load.keyspaces = p.between(1, p.pick(std::array<std::uint64_t, 4>{3, 3, 8, 30}));
  // Among distant members, each creation takes ten seconds.
  if (o.network.delay_most > 100ms) o.load.keyspaces = std::min<std::uint64_t>(o.load.keyspaces, 3);
  o.group.groups = p.between(1, 4);
  if (o.has_groups() && o.spares != 0) o.spares += 2; // a member's number is never used again
  // A further group shares its loop with the streams, and a turn of slow visits silences them. Each part of a
  // loaded keyspace is charged a whole slice, however small it is.
  if (o.has_groups() && o.visit_cost > 1us) {
    o.group.raft.election_ticks = 30;
    o.group.slice_cost = std::min<std::size_t>(o.group.slice_cost, 64);
  }
  o.routes = p.below(3) == 0;
  o.closes_default = o.routes && !o.load.users && !o.links && p.coin();
  if (o.closes_default) o.load.lines = o.load.api_clients = o.load.informers = 0; // they have no certificates
  o.standby = !o.closes_default && p.below(4) == 0;
  if (o.standby) stretch(o, 20s);
}

void have_small_quota(plan& o) {
  allow_megabytes(o);
  allow_many_keys(o);
  o.small_quota = true;
  o.group.initial.quota_bytes = small_quota_bytes;
  o.group.initial.history_bytes_max = small_quota_bytes / 2;
  o.load.large_bytes_max = small_quota_bytes / 8 / o.load.keys; // nobody deletes these keys to make room
}

void have_links(plan& o) {
  allow_many_keys(o);
  stretch(o, 25s);
  o.links = true;
  o.drift_most_per_mille = 0; // the age of a copy is only as exact as the clock
  o.network.buffer_bytes = std::max<std::size_t>(o.network.buffer_bytes, o.network.bytes_a_second == 0 ? 16384 : 0);
}

/// The product refuses the features that this takes away. A lasting fault or the loss of members takes the liar's
/// place.
void have_charter(plan& o, prng p) {
  allow_many_keys(o);
  stretch(o, 20s);
  o.group.initial.keep_for_ms = 0;
  if (o.lasting == lasting_fault::moving_leader) o.lasting = lasting_fault::none; // its leader always moves
  if (o.lasting == lasting_fault::none && p.fork(77).below(6) == 0) o.act = operator_act::damage_snapshots;
  const bool needs_level_9 = o.lasting == lasting_fault::narrow_uplinks; // before it, each view sends all batches again
  const bool is_free = o.lasting == lasting_fault::none;
  const bool loses_members = is_free && o.act == operator_act::none && p.fork(78).below(4) == 0;
  auto charter =
      std::make_shared<hotstuff_plan>(p, o.group.initial, is_free && !loses_members, o.spares != 0, needs_level_9);
  charter->loses_members = loses_members && charter->has_pledges();
  charter->asks_receipts = charter->has_pledges() && p.fork(79).coin();
  if (o.links) charter->skew = 0ms; // the age of a copy needs a majority of right clocks
  // Execution waits for snapshots. With dozens of disk jobs for each, a link would be right to stay strained.
  if (o.links) o.group.snapshots.slice_bytes = std::max<std::size_t>(o.group.snapshots.slice_bytes, 65536);
  o.load.large_per_mille = std::min<std::uint64_t>(o.load.large_per_mille, 30);
  o.nodes = charter->first.members.size();
  o.spares = charter->members.size() - o.nodes;
  o.charter = std::move(charter);
  o.first_witness = o.learners = false;
  o.lease_ticks = 0;
  o.absent = o.load.compacts = o.crash_candidates_per_mille = 0;
  o.group.timing = {};
  o.load.deadline_most = std::max<coro::duration>(o.load.deadline_most, 3s);
}

operator_act draw_act(const plan& o, prng p) {
  using enum operator_act;
  // Only a founder's file begins a cluster.
  std::vector all{restore, recover, damage_snapshots, o.changes_members() ? remove_leader : empty_directories};
  if (!o.changes_members()) all.push_back(rebuild);
  if (o.load.keyspaces != 0) all.push_back(delete_keyspace);
  return p.pick(all);
}

void have_lasting_fault(plan& o, lasting_fault f) {
  const bool fills_memory = f == lasting_fault::unread || f == lasting_fault::other_settings;
  // That would take minutes.
  if ((fills_memory || f == lasting_fault::narrow_uplinks) &&
      (o.network.bytes_a_second != 0 || o.network.delay_most > 5ms))
    return;
  o.lasting = f;
  if (fills_memory) {
    allow_megabytes(o);
    allow_many_keys(o);
  }
  if (f == lasting_fault::other_settings) o.group.initial.history_bytes_max /= 2; // the checker then allows compactions
  if (f == lasting_fault::moving_leader) o.group.leases = {}; // frequent checkpoints would hide a loss of time
  if (o.lasting == lasting_fault::slow_disk) { // with one entry for each sync, the log could never catch up
    o.group.raft.inflight_appends_max = 256;
    // The configuration allows no limit below the size of a request. Only an idle log would take that request.
    o.group.raft.uncommitted_bytes_max = std::max<std::size_t>(o.group.raft.uncommitted_bytes_max, 32768);
    o.group.ahead_bytes_max = std::max<std::size_t>(o.group.ahead_bytes_max, 2048);
  }
  if (o.lasting == lasting_fault::narrow_uplinks) {
    allow_megabytes(o);
    allow_many_keys(o);
    o.group.raft.election_ticks = std::max<std::uint32_t>(o.group.raft.election_ticks, 30);
    o.group.timing.least = std::max<node::micros>(o.group.timing.least, 300ms);
    o.group.snapshots.every_bytes = node::snapshot_policy().every_bytes;
    o.transport.block_bytes = o.transport.coalesce_bytes = 4096;
    o.transport.frame_time_max = wire::transport_options().frame_time_max;
    o.garble_pause_most = {};
  }
}

} // namespace

void become_large(plan& o, prng p) {
  o.load.large_per_mille = p.between(5, 30);
  allow_megabytes(o);
  o.group.initial.history_bytes_max = std::uint64_t{2} << 20;
}

void draw_axes(plan& o, const seeds::of_plan& root) {
  // Narrow links are sized for small values.
  const bool takes_megabytes = o.network.bytes_a_second == 0 && o.slow_member == 0;
  if (prng last = root.fork(133); last.below(5) < 2) {
    const auto f = static_cast<lasting_fault>(last.between(1, lasting_names.size() - 1));
    if (takes_megabytes || f != lasting_fault::narrow_uplinks) have_lasting_fault(o, f);
  }
  o.group.answers_held_max = 1h; // so a client always reads its own write at the same member
  // Otherwise the checkpoints of long leases follow each other within a round trip, and the log never rests.
  o.group.leases.checkpoint_interval = std::max(o.group.leases.checkpoint_interval, 20 * o.network.delay_most);
  o.load.backups = root.fork(132).below(5) == 0;
  o.wal.start_room_bytes = 8192;
  const bool has_packable_values = o.load.value_bytes_max >= kv::packed_bytes_min || o.load.large_per_mille != 0;
  o.load.similar_values = has_packable_values && root.fork(164).below(4) != 0;
  o.xfs = root.fork(162).below(3) == 0;
  o.locks = root.fork(160).below(5) == 0;
  o.maintenance = root.fork(161).below(4) == 0;
  o.archives = root.fork(6101).below(6) == 0;
  o.group.snapshots.archiver_timeout = 3s;
  if (prng p = root.fork(6102); p.coin()) o.group.grace.length_s = p.between(1, 5);
  o.learners = o.spares != 0 && root.fork(134).coin();
  if (takes_megabytes && root.fork(135).below(8) == 0) have_small_quota(o);
  if (root.fork(136).below(10) == 0) have_links(o);
  if (prng p = root.fork(1360); o.links && p.below(3) == 0) o.copy_limit_bytes = p.between(1000, 12'000);
  if (root.fork(137).below(8) == 0) return have_charter(o, root.fork(138));
  // A wiped disk would be a second damage, and beside a witness the damaged log may be the only copy.
  o.damages_ends = o.nodes >= 3 && !o.changes_members() && !o.first_witness && root.fork(163).below(4) == 0;
  o.load.users = root.fork(139).below(8) == 0;
  if (root.fork(130).below(4) == 0) have_keyspaces(o, root.fork(131));
  if (prng p = root.fork(128); o.lasting == lasting_fault::none && p.coin()) o.act = draw_act(o, p);
  const bool is_long = o.links || o.standby || o.has_groups() || o.lasting != lasting_fault::none;
  if (is_long && root.fork(129).below(8) != 0) beat_slowly(o);
}

} // namespace quorumd::sim
