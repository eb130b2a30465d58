#include "tests/sim/surroundings.hpp"

#include <algorithm>
#include <array>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

/// Sets lines, appends and time limits for long delays.
void have_patience(plan& o) {
  for (std::size_t* bytes : {&o.network.read_max, &o.network.write_max, &o.network.buffer_bytes}) *bytes = 262144;
  o.network.slow_per_mille = 0;
  o.transport.read_bytes = 262144;
  o.transport.unsent_bytes_max = 131072;
  o.transport.connect_timeout = 500ms;
  o.group.raft.election_ticks = 30;
  o.group.raft.heartbeat_ticks = 5;
  o.group.raft.append_bytes_max = 262144;
  o.group.raft.inflight_appends_max = 256;
  o.group.raft.inflight_bytes_max = 8388608;
  // One write at a time would take minutes, and a read of the log takes as long as a sync here.
  const node::group_options usual;
  o.group.raft.cache_bytes_max = usual.raft.cache_bytes_max;
  o.group.raft.committed_bytes_max = usual.raft.committed_bytes_max;
  o.group.ahead_bytes_max = usual.ahead_bytes_max;
  o.group.bulk_ahead_bytes_max = usual.bulk_ahead_bytes_max;
  o.group.raft.uncommitted_bytes_max = usual.raft.uncommitted_bytes_max;
  o.load.deadline_least = 5s;
  o.load.deadline_most = 10s;
}

/// Each sync takes longer than an election timeout, and usually longer than a leader's disk may stall. This applies to
/// all members, or to all but one.
void become_slow(plan& o, prng p) {
  have_patience(o);
  const coro::duration sync = p.pick(std::array<coro::duration, 3>{400ms, 650ms, 900ms});
  // With pauses a job begins at once, so that a write that comes later has to wait for a whole sync.
  o.log_worker = {.least = sync * 4 / 5, .most = sync, .pause_part = 1};
  o.fast_disks = p.below(2);
  // With a few kilobytes for each sync, or a periodic entry during each, the log could never catch up.
  const storage::wal_options usual;
  o.wal.batch_bytes_max = usual.batch_bytes_max;
  o.wal.queued_bytes_max = usual.queued_bytes_max;
  o.wal.segment_bytes = std::max<std::size_t>(o.wal.segment_bytes, 524288);
  o.group.time_interval = 5 * sync;
  o.group.leases.checkpoint_interval = std::max(o.group.leases.checkpoint_interval, 10 * sync);
  o.crash_candidates_per_mille = 0;
  o.fault_pause_most = 8s;
  o.down_most = 500ms;
  o.trouble = 20s;
  o.lease_ticks = 0;
}

/// Messages between members take 24 to 30 ms, and clients write while members join.
void become_far(plan& o, prng p) {
  have_patience(o);
  o.network.delay_least = 24ms;
  o.network.delay_most = 30ms;
  o.load.clients = 12;
  o.load.think_most = 3ms;
  o.load.burst = 0ms;
  o.load.operations_max = 20'000;
  o.fault_pause_most = 4s;
  o.change_pause_most = p.pick(std::array<coro::duration, 2>{1s, 3s});
  o.trouble = 12s;
}

/// One member needs milliseconds for each command, and clients write faster than it applies.
void become_uneven(plan& o, prng p) {
  o.slow_member = p.between(1, o.nodes);
  o.visit_cost = 1us;
  o.slow_times = p.pick(std::array<std::int64_t, 2>{1000, 3000});
  o.load.clients = 12;
  o.load.think_most = 3ms;
  o.load.value_bytes_max = 3000;
  o.load.large_per_mille = 0;
  o.group.slice_cost = 1;
  o.group.raft.election_ticks = 30;
  o.group.raft.append_bytes_max = 1024;
  o.group.raft.inflight_bytes_max = 4096;
  o.group.raft.uncommitted_bytes_max = 32768;
  o.group.raft.cache_bytes_max = 4096;
  o.group.raft.backlog_bytes_max = 16384;
  o.group.raft.committed_bytes_max = 16384;
}

// Some bugs show only if one condition lasts for seconds. In an ordinary run, a crash, a small limit or the next change
// of the members ends it first. So these runs have one hard condition and no other fault.

/// Three members with default limits, and so many clients that the log never rests.
void become_steady(plan& o) {
  o = plan{.seed = o.seed, .visit_cost = 1us};
  o.wal.segment_bytes = std::size_t{1} << 20;
  o.wal.reserve_bytes = 65536;
  o.network.short_per_mille = 20;
  o.faults.cut = 1;
  o.fault_pause_most = 1h;
  o.load.clients = 48;
  o.load.puts = 1000;
}

void stay_uneven(plan& o, prng p) {
  become_steady(o);
  const std::uint64_t clients = o.load.clients;
  become_uneven(o, p);
  o.slow_times = 3000;
  o.group.raft.inflight_bytes_max = 32768;
  o.load.clients = clients;
  o.load.deadline_most = 400ms;
  o.trouble = 3s;
}

/// The round trip to a new member is longer than the pause between two looks at its progress.
void stay_far(plan& o) {
  become_steady(o);
  have_patience(o);
  o.network.delay_least = 40ms;
  o.network.delay_most = 50ms;
  o.load.think_most = 100ms;
  o.spares = 1;
  o.only_adds = true;
  o.trouble = 9s;
}

/// The round trip is constant, and longer than the patience to which the followers come down between two faults.
void stay_distant(plan& o, prng p) {
  become_steady(o);
  have_patience(o);
  o.nodes = p.pick(std::array<std::uint64_t, 3>{3, 3, 5});
  o.network.delay_least = p.between(coro::duration(120ms), coro::duration(250ms));
  o.network.delay_most = o.network.delay_least + 300us;
  o.transport.connect_timeout = 2s;
  o.group.raft.election_ticks = 100;
  o.group.timing = {.mode = client::timing_mode::measured, .most = 1s, .minute = 120ms};
  o.load = {.clients = 8, .think_most = 100ms, .deadline_least = 5s, .deadline_most = 10s};
  o.faults = {.crash = 4, .stop = 1, .partition = 1, .cut = 1};
  o.fault_pause_most = 20s;
  o.down_most = 10s;
  o.trouble = 60s;
}

/// Leases for reads last as long as they may, so a promise that ends a little early matters.
void stay_on_leases(plan& o) {
  become_steady(o);
  o.load = {};
  o.lease_ticks = o.group.raft.election_ticks;
  o.leases_per_mille = 1000;
  o.hold_pause_most = 4s;
  o.trouble = 30s;
}

void have_flood(plan& o, prng p) {
  become_steady(o);
  o.load = {.clients = 0, .keyspaces = p.between(2, 8), .flood = true};
  o.group.groups = p.between(1, 4);
  o.group.slice_cost = 7;
  o.visit_cost = 100us;
  o.trouble = 3s;
}

void have_drills(plan& o) {
  become_steady(o);
  o.load = {.clients = 0, .drills = true};
  o.group.consistency.every = 0s; // a comparison would find a corrupt member sound
  o.false_rows = true;
  o.spares = 1;
}

/// A minute of the timeouts' controller passes in a fraction of a second, so that the patience moves within a run.
void measure_timing(plan& o, prng p) {
  node::timing_options& t = o.group.timing;
  t.mode = p.below(4) == 0 ? client::timing_mode::advise : client::timing_mode::measured;
  t.minute = p.pick(std::array<node::micros, 2>{120ms, 600ms});
  t.most = 600ms;
  if (p.coin()) t.policy = &node::learned_margin();
  // The calm phase allows no false alarm, and these runs delay heartbeats there for the first time.
  const bool sudden_delays =
      o.network.bytes_a_second != 0 || o.load.large_per_mille != 0 || o.visit_cost > 1us || o.network.delay_most >= 5ms;
  if (sudden_delays) t.least = 300ms;
  // A follower's own heartbeats would then be slower than its least patience.
  if (!sudden_delays && o.group.raft.election_ticks == 30 && o.lease_ticks == 0 && p.coin())
    o.group.raft.heartbeat_ticks = 10;
}

void have_weather(plan& o, prng p) {
  have_patience(o);
  o.weather = {.kind = p.pick(std::array{climate::bursts, climate::satellite, climate::radio, climate::starved}),
               .haste = 20};
  o.fault_pause_most = 3s;
}

void have_timing_drills(plan& o) {
  become_steady(o);
  o.load = {.clients = 0, .timing_drills = true};
  o.network.reset_on_heal_per_mille = 0;
  o.group.timing = {.mode = client::timing_mode::measured, .most = 3s, .minute = 300ms};
  o.first_witness = o.seed % 128 == 93;
  o.spares = o.first_witness ? 0 : 1; // a plan without spares may not change its members
}

} // namespace

void draw_surroundings(plan& o, const seeds::of_plan& root) {
  if (o.seed % 32 == 12) return have_drills(o);
  if (o.seed % 64 == 11) return stay_uneven(o, root.fork(73));
  if (o.seed % 64 == 21) return stay_on_leases(o);
  if (o.seed % 64 == 27) return stay_far(o);
  if (o.seed % 64 == 29) return have_timing_drills(o);
  if (o.seed % 64 == 37) return have_flood(o, root.fork(124));
  if (o.seed % 64 == 45) return stay_distant(o, root.fork(123));
  const bool plain_lines = o.network.bytes_a_second == 0 && o.load.large_per_mille == 0 && o.absent == 0;
  prng which = root.fork(70);
  const std::uint64_t drawn = which.below(16);
  if (plain_lines && drawn == 0) become_slow(o, root.fork(71));
  if (plain_lines && drawn == 1 && o.spares != 0) become_far(o, root.fork(72));
  if (plain_lines && drawn == 2) become_uneven(o, root.fork(73));
  const bool has_weather = plain_lines && (drawn == 3 || drawn == 4);
  if (has_weather) have_weather(o, root.fork(121));
  if (has_weather || (drawn > 4 && root.fork(120).coin())) measure_timing(o, root.fork(122));
  prng threads = root.fork(74);
  if (threads.below(o.lease_ticks != 0 ? 2 : 8) == 0)
    o.hold_pause_most = threads.pick(std::array<coro::duration, 2>{500ms, 2s});
  prng newcomers = root.fork(75);
  if (o.spares != 0 && newcomers.coin()) o.lost_newcomers_per_mille = newcomers.between(200, 800);
}

} // namespace quorumd::sim
