#include "tests/sim/plan.hpp"

#include "tests/sim/axes.hpp"
#include "tests/sim/surroundings.hpp"

#include <algorithm>
#include <array>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

template <std::size_t N>
std::size_t pick(prng& p, const std::array<std::size_t, N>& from) {
  return p.pick(from);
}

network_options draw_network(prng p) {
  network_options o;
  static constexpr std::array most{300us, 1000us, 5000us};
  o.delay_most = p.pick(most);
  o.slow_per_mille = p.coin() ? p.below(30) : 0;
  o.slow_most = p.between(coro::duration(5ms), coro::duration(150ms));
  o.read_max = pick<4>(p, {64, 1000, 8192, 262144});
  o.write_max = pick<4>(p, {64, 1000, 8192, 262144});
  o.buffer_bytes = pick<3>(p, {2048, 16384, 262144});
  o.refuse_per_mille = p.coin() ? p.below(200) : 0;
  o.spurious_per_mille = p.below(20);
  o.reset_on_heal_per_mille = p.below(1001);
  o.short_per_mille = p.pick(std::array<std::uint64_t, 4>{20, 20, 100, 500});
  return o;
}

worker_options draw_worker(prng p) {
  worker_options o;
  static constexpr std::array most{200us, 400us, 2000us, 10000us};
  o.most = p.pick(most);
  o.stall_per_mille = p.below(3) == 0 ? p.below(20) : 0;
  o.stall_most = p.between(coro::duration(50ms), coro::duration(1s));
  return o;
}

storage::wal_options draw_wal(prng p) {
  storage::wal_options o;
  o.segment_bytes = pick<4>(p, {16384, 32768, 131072, 524288});
  o.batch_bytes_max = pick<3>(p, {4096, 16384, 1048576});
  o.queued_bytes_max = pick<3>(p, {8192, 131072, 16777216});
  o.reserve_bytes = pick<2>(p, {16384, 65536});
  o.recycle_keep = p.below(4);
  o.slack_segments = p.below(4);
  return o;
}

node::group_options draw_group(prng p) {
  node::group_options o;
  static constexpr std::array<std::uint32_t, 3> election{12, 20, 30};
  o.raft.election_ticks = p.pick(election);
  o.raft.heartbeat_ticks = static_cast<std::uint32_t>(p.between(2, 5));
  o.raft.append_bytes_max = pick<3>(p, {1, 1024, 262144});
  static constexpr std::array<std::uint32_t, 3> inflight{1, 4, 256};
  o.raft.inflight_appends_max = p.pick(inflight);
  o.raft.inflight_bytes_max = pick<2>(p, {4096, 8388608});
  o.raft.uncommitted_bytes_max = pick<3>(p, {2048, 32768, 67108864});
  o.raft.cache_bytes_max = pick<3>(p, {0, 4096, 33554432});
  o.raft.committed_bytes_max = pick<3>(p, {1, 2048, 4194304});
  static constexpr std::array budget{100us, 500us, 2000us};
  o.turn_budget = p.fork(1).pick(budget);
  o.slice_cost = p.fork(2).pick(std::array<std::size_t, 3>{1, 7, 256});
  o.snapshots.every_entries = p.between(5, 120);
  o.snapshots.trailing_entries = p.below(40);
  o.snapshots.trailing_bytes = pick<3>(p, {0, 16384, 67108864});
  o.snapshots.every_bytes = pick<2>(p, {65536, 268435456});
  o.snapshots.slice_bytes = pick<3>(p, {1, 256, 4096});
  o.snapshots.retry_after = 100ms;
  if (p.fork(9).below(4) == 0) o.snapshots.large_state_bytes = 0;
  o.initial.keep_revisions = 0; // the default
  o.waiting_max = pick<2>(p, {2, 1000});
  o.ahead_bytes_max = pick<3>(p, {1, 2048, 4194304});
  o.bulk_ahead_bytes_max = pick<2>(p, {1, 1048576});
  o.answers_held_max = 1h; // until the deadline, see clients::known_at
  o.time_interval = p.fork(3).between(coro::duration(100ms), coro::duration(1s));
  o.consistency.every = p.fork(7).between(coro::duration(200ms), coro::duration(3s));
  o.leases.checkpoint_interval = p.fork(4).pick(std::array<coro::duration, 3>{100ms, 300ms, 60s});
  o.watches.batch_bytes_max = p.fork(5).pick(std::array<std::size_t, 3>{1, 300, kv::reply_bytes_max});
  o.gather_max = p.fork(8).pick(std::array<coro::duration, 3>{0ms, 25ms, 50ms});
  o.watches.turn_visits = p.fork(6).pick(std::array<std::size_t, 3>{1, 7, 1024});
  return o;
}

node::snapshot_transfer_options draw_transfers(prng p) {
  node::snapshot_transfer_options o;
  o.chunk_bytes = pick<3>(p, {1024, 8192, 65536});
  o.window_bytes = o.chunk_bytes * pick<3>(p, {1, 4, 16});
  o.slice_bytes = pick<3>(p, {1, 1024, 4194304});
  return o;
}

fault_weights draw_faults(prng p) {
  fault_weights w;
  const auto maybe = [&](std::uint64_t most) { return p.below(3) == 0 ? std::uint64_t{0} : p.between(1, most); };
  w.crash = maybe(10);
  w.crash_within_write = maybe(10);
  w.crash_all = maybe(3);
  w.stop = maybe(4);
  w.partition = maybe(10);
  w.one_way = maybe(8);
  w.cut = maybe(6);
  w.pause = maybe(8);
  w.slow_disk = maybe(4);
  w.full_disk = maybe(4);
  w.failing_sync = maybe(4);
  if (w.sum() == 0) w.crash = 1;
  return w;
}

load_plan draw_load(prng p) {
  load_plan o;
  o.clients = p.between(2, 8);
  o.keys = p.between(1, 10);
  static constexpr std::array<std::uint64_t, 3> values{16, 200, 3000};
  o.value_bytes_max = p.pick(values);
  static constexpr std::array think{10ms, 30ms, 100ms};
  o.think_most = p.pick(think);
  o.deadline_least = p.between(coro::duration(100ms), coro::duration(500ms));
  o.deadline_most = o.deadline_least + p.between(coro::duration(0ms), coro::duration(2s));
  const auto maybe = [&](std::uint64_t& weight) { weight = p.below(4) == 0 ? 0 : weight; };
  maybe(o.deletes);
  maybe(o.gets);
  maybe(o.old_gets);
  maybe(o.stale_gets);
  maybe(o.txns);
  maybe(o.compacts);
  return o;
}

/// Most ports have room for all requests, and others refuse some.
api::client_port::options draw_port(prng p) {
  api::client_port::options o;
  o.inflight_max = pick<3>(p, {3, 65536, 65536});
  o.session.inflight_max = pick<3>(p, {2, 4096, 4096});
  o.session.queue_bytes_max = pick<3>(p, {4096, 65536, 16777216});
  return o;
}

/// Many fast clients, and logs so short that a node needs a snapshot after a short absence.
void become_storm(plan& o, prng p) {
  o.load.clients = 12;
  o.load.think_most = 3ms;
  o.group.snapshots.every_entries = 5;
  o.group.snapshots.trailing_entries = p.below(6);
  o.group.snapshots.trailing_bytes = 0;
}

/// Other work may run between two calls of a job to the disk. In most of these runs, the log is slower than the
/// preparation of its segments, and segments fill up quickly.
void let_jobs_pause(plan& o, prng p) {
  o.log_worker.pause_part = p.pick(std::array<std::uint64_t, 3>{1, 2, 4});
  o.prepare_worker.pause_part = o.snapshot_worker.pause_part = o.log_worker.pause_part;
  if (p.below(4) == 0) return;
  o.log_worker.most = p.pick(std::array<coro::duration, 3>{2ms, 5ms, 10ms});
  o.prepare_worker.most = p.pick(std::array<coro::duration, 2>{100us, 400us});
  o.wal.segment_bytes = p.pick(std::array<std::size_t, 2>{16384, 32768});
  if (p.coin()) return;
  // Reading old entries wakes the worker that prepares segments while the log writes, and there is always a segment to
  // free.
  o.group.raft.cache_bytes_max = 0;
  o.group.snapshots.every_entries = std::min<std::uint64_t>(o.group.snapshots.every_entries, 10);
  o.group.snapshots.trailing_entries = p.between(10, 40);
}

/// Clients request states younger than the time that a message may take. So a node must count from the time when it
/// asked the leader. It handles messages in small steps, so it may still be behind when the answer arrives.
void ask_for_young_states(plan& o, prng p) {
  o.load.max_age = p.pick(std::array<std::chrono::milliseconds, 2>{5ms, 20ms});
  o.load.gets = std::max<std::uint64_t>(o.load.gets, 5);
  o.load.stale_gets = 20;
  o.load.clients = 12;
  o.load.think_most = 3ms;
  o.network.read_max = 64;
  o.transport.read_bytes = 512;
  o.network.slow_per_mille = p.between(20, 100);
  o.network.slow_most = 150ms;
}

/// Limits the history so much that it is often compacted.
void forget_soon(node::group_options& o, prng p) {
  o.store.compaction_slack = 5;
  o.initial.keep_revisions = p.pick(std::array<std::uint64_t, 3>{20, 100, 0});
  o.initial.keep_for_ms = p.pick(std::array<std::uint64_t, 3>{0, 1000, 2000});
}

/// Makes the lines so slow that a snapshot takes several election timeouts. A heartbeat waits for the data that is
/// being written and for the data in the kernel. Both are limited so that the wait takes at most a third of the
/// shortest election timeout. On slower lines no leader can be expected (paper §5.6).
void become_narrow(plan& o, prng p) {
  constexpr std::size_t frame_overhead = 512;
  constexpr std::size_t values_of_a_command = 3; // the maximum of puts in a transaction, with its compared values
  o.network.buffer_bytes = 2048;
  o.network.write_max = std::min<std::size_t>(o.network.write_max, 1000);
  o.network.read_max = std::max<std::size_t>(o.network.read_max, 1000);
  o.network.slow_per_mille = 0;
  o.transport.unsent_bytes_max = 2048;
  o.transport.block_bytes = 1024;
  o.transport.coalesce_bytes = 1024;
  o.group.transfers.chunk_bytes = 1024;
  o.group.transfers.window_bytes = std::size_t{64} * 1024;
  o.group.transfers.delegate = false; // so that snapshots share the line with the leader's heartbeats
  if (p.fork(1).coin()) {             // a node that was away gets the log in large appends
    o.group.snapshots.trailing_entries = 4000;
    o.group.snapshots.trailing_bytes = 67108864;
    o.group.raft.append_bytes_max = 262144;
    o.group.raft.inflight_bytes_max = 8388608;
  }
  const std::size_t entry = values_of_a_command * o.load.value_bytes_max + frame_overhead;
  const std::size_t ahead = o.network.buffer_bytes + std::max(entry, o.transport.block_bytes) + o.transport.block_bytes;
  const coro::duration timeout = o.group.tick * o.group.raft.election_ticks;
  const coro::duration waits = timeout / static_cast<int>(p.between(3, 6));
  o.network.bytes_a_second = ahead * std::size_t{1'000'000'000} / static_cast<std::size_t>(waits.count());
}

/// A minority is away until the cluster is healed, and other faults are rare, so the others must manage alone.
/// Afterwards the missing members need everything that was written in eight seconds as snapshots. The leader's only
/// snapshot worker sends up to three at once, one KiB in each job, and also takes its own. A slow worker would need
/// minutes. The log is not kept that long, so another snapshot would follow.
void become_lonely(plan& o, prng p) {
  o.absent = p.between(1, (o.nodes - 1) / 2);
  o.fault_pause_most = 4s;
  o.trouble = 9s;
  o.group.snapshots.slice_bytes = std::max<std::size_t>(o.group.snapshots.slice_bytes, 256);
  o.group.transfers.slice_bytes = std::max<std::size_t>(o.group.transfers.slice_bytes, 1024);
  o.network.slow_per_mille = 0;
  o.snapshot_worker.most = std::min<coro::duration>(o.snapshot_worker.most, 400us);
  for (worker_options* w : {&o.log_worker, &o.prepare_worker, &o.snapshot_worker}) w->stall_per_mille = 0;
}

/// Changes of members follow one another, and most change several members. Most meet a partition before any other node
/// knows them, so another leader may revert or complete them. A majority may be a single member with all the work. It
/// must be able to read old entries faster than new ones arrive.
void become_restless(plan& o, prng p) {
  o.nodes = p.pick(std::array<std::uint64_t, 3>{3, 5, 5});
  o.change_pause_most = p.pick(std::array<coro::duration, 3>{100ms, 200ms, 800ms});
  o.split_changes_per_mille = p.between(500, 900);
  o.split_change_within = 1ms;
  o.several_changes_per_mille = 500;
  o.group.raft.committed_bytes_max = std::max<std::size_t>(o.group.raft.committed_bytes_max, 4096);
  o.snapshot_worker.most = std::min<coro::duration>(o.snapshot_worker.most, 400us);
}

/// Adds clients of etcd's API. In some of these runs, a list needs many pages.
void speak_etcd(plan& o, prng p) {
  o.load.api_clients = p.between(1, 3);
  o.load.informers = p.between(1, 2);
  if (o.network.bytes_a_second != 0 || p.below(6) != 0) return;
  become_large(o, p.fork(1));
  o.load.large_per_mille = 300;
  o.load.large_bytes_max = std::uint64_t{400} * 1024;
}

} // namespace

std::string describe(const plan& p) {
  std::string s = p.charter ? p.charter->describe() + ", " : "";
  const auto number = [&](const char* name, std::uint64_t value) {
    s += std::string(name) + " " + std::to_string(value) + ", ";
  };
  const auto time = [&](const char* name, coro::duration value) {
    number(name, static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(value).count()));
  };
  number("nodes", p.nodes);
  number("spares", p.spares);
  number("keyspaces", p.load.keyspaces);
  number("groups", p.group.groups);
  number("begins with a witness", p.first_witness ? 1 : 0);
  time("network: delay us", p.network.delay_most);
  number("read", p.network.read_max);
  number("write", p.network.write_max);
  number("buffer", p.network.buffer_bytes);
  number("bytes a second", p.network.bytes_a_second);
  time("log us", p.log_worker.most);
  number("fast disks", p.fast_disks);
  number("slow member", p.slow_member);
  time("threads held up every us", p.hold_pause_most);
  number("newcomers that lose their disk, per mille", p.lost_newcomers_per_mille);
  time("snapshot us", p.snapshot_worker.most);
  number("pause part", p.log_worker.pause_part);
  number("raft: election ticks", p.group.raft.election_ticks);
  s += std::string("timing ") + client::name_of(p.group.timing.mode) + ", ";
  if (p.weather) s += "weather " + std::string(climate_names[static_cast<std::size_t>(p.weather->kind)]) + ", ";
  number("append bytes", p.group.raft.append_bytes_max);
  number("inflight", p.group.raft.inflight_appends_max);
  number("inflight bytes", p.group.raft.inflight_bytes_max);
  number("uncommitted bytes", p.group.raft.uncommitted_bytes_max);
  number("cache bytes", p.group.raft.cache_bytes_max);
  number("committed bytes", p.group.raft.committed_bytes_max);
  number("waiting", p.group.waiting_max);
  number("gathering ms", static_cast<std::uint64_t>(p.group.gather_max / 1ms));
  number("ahead bytes", p.group.ahead_bytes_max);
  number("bulk ahead bytes", p.group.bulk_ahead_bytes_max);
  number("leases: ticks", p.lease_ticks);
  number("of a thousand starts", p.leases_per_mille);
  number("snapshots: every", p.group.snapshots.every_entries);
  number("every bytes", p.group.snapshots.every_bytes);
  number("large from", p.group.snapshots.large_state_bytes);
  number("trailing", p.group.snapshots.trailing_entries);
  number("slice bytes", p.group.snapshots.slice_bytes);
  number("chunk", p.group.transfers.chunk_bytes);
  number("window", p.group.transfers.window_bytes);
  number("checked bytes", p.group.transfers.slice_bytes);
  number("delegated", p.group.transfers.delegate ? 1 : 0);
  number("log: segment", p.wal.segment_bytes);
  number("batch", p.wal.batch_bytes_max);
  number("queued", p.wal.queued_bytes_max);
  number("recycle", p.wal.recycle_keep);
  number("slack", p.wal.slack_segments);
  number("peers: pause", p.transport.queue_pause_bytes);
  number("unsent", p.transport.unsent_bytes_max);
  number("inbound", p.transport.inbound_bytes_max);
  number("read", p.transport.read_bytes);
  number("load: clients", p.load.clients);
  number("in sessions", p.load.session_clients);
  number("which hoard answers", p.load.hoards_answers ? 1 : 0);
  number("keys", p.load.keys);
  number("value bytes", p.load.value_bytes_max);
  number("large per mille", p.load.large_per_mille);
  number("kept revisions", p.group.initial.keep_revisions);
  number("leases", p.load.leases);
  number("watchers", p.load.watchers);
  time("think us", p.load.think_most);
  number("lines", p.load.lines);
  number("clients of etcd's API", p.load.api_clients);
  number("that list and watch", p.load.informers);
  number("edited files per mille", p.edits_per_mille);
  number("port: inflight", p.port.inflight_max);
  number("of a client", p.port.session.inflight_max);
  number("bytes of a client", p.port.session.queue_bytes_max);
  return s;
}

/// Broken streams are dialed again, possibly twice. The lost leader stays known for an election timeout, or until its
/// promises end. Then come up to five elections, each possibly with a split vote; that is rare, because of two
/// simultaneous candidates one gives up. The rest is for slow disks, and for members that need many entries before a
/// commit is possible. Correct runs need at most a fifth of this time.
coro::duration plan::failover_most() const {
  const coro::duration streams = 2 * (transport.connect_timeout + transport.redial_max);
  const coro::duration lost = patience_most() + group.tick * (2 * lease_ticks);
  return streams + lost + 5 * election_timeout() + 20 * log_worker.most + 500ms;
}

plan draw_plan(const seeds& s) {
  const seeds::of_plan root(s);
  plan o;
  o.seed = s.seed();
  prng p = root.fork(0);
  static constexpr std::array<coro::duration, 3> cost{0ns, 500ns, 3us};
  o.step_cost = p.pick(cost);
  static constexpr std::array<coro::duration, 3> visit{0ns, 1us, 100us};
  o.visit_cost = p.fork(10).pick(visit);
  o.network = draw_network(root.fork(1));
  o.log_worker = draw_worker(root.fork(2));
  o.prepare_worker = draw_worker(root.fork(3));
  o.snapshot_worker = draw_worker(root.fork(4));
  o.wal = draw_wal(root.fork(5));
  o.group = draw_group(root.fork(6));
  o.group.transfers = draw_transfers(root.fork(9));
  o.group.transfers.delegate = root.fork(31).below(2) == 0;
  o.transport.connect_timeout = p.between(coro::duration(100ms), coro::duration(500ms));
  o.transport.redial_max = p.between(coro::duration(50ms), coro::duration(400ms));
  o.transport.read_bytes = pick<3>(p, {512, 8192, 262144});
  o.transport.batch_bytes_max = pick<2>(p, {4096, 1048576});
  o.transport.queue_pause_bytes = pick<2>(p, {16384, 33554432});
  o.transport.unsent_bytes_max = pick<2>(p, {4096, 131072});
  o.transport.inbound_bytes_max = root.fork(75).pick(std::array<std::size_t, 3>{1, 16384, 16777216});
  o.faults = draw_faults(root.fork(7));
  o.fault_pause_most = p.between(coro::duration(150ms), coro::duration(900ms));
  o.down_most = p.between(coro::duration(20ms), coro::duration(1500ms));
  o.crash_candidates_per_mille = p.below(3) == 0 ? p.between(50, 400) : 0;
  o.load = draw_load(root.fork(8));
  o.trouble = p.between(coro::duration(3s), coro::duration(7s));
  o.nodes = root.fork(11).pick(std::array<std::uint64_t, 8>{3, 3, 3, 3, 3, 5, 5, 7});
  o.flips_a_start = root.fork(14).below(3);
  o.spares = root.fork(15).pick(std::array<std::uint64_t, 5>{0, 0, 0, 1, 2});
  o.load.max_age = root.fork(18).pick(std::array<std::chrono::milliseconds, 4>{0ms, 5ms, 50ms, 500ms});
  if (root.fork(60).below(6) == 0) ask_for_young_states(o, root.fork(61));
  if (root.fork(19).below(50) == 0) o.calm = 30s;
  prng changes = root.fork(17);
  o.change_pause_most = changes.pick(std::array<coro::duration, 3>{60ms, 200ms, 400ms});
  o.split_changes_per_mille = changes.coin() ? changes.between(100, 900) : 0;
  prng sessions = root.fork(16);
  o.load.session_clients = sessions.below(3) == 0 ? 0 : sessions.between(1, o.load.clients);
  prng leases = root.fork(22);
  if (leases.below(3) == 0) {
    o.lease_ticks = static_cast<std::uint32_t>(
        leases.between(2 * o.group.raft.heartbeat_ticks + 1,
                       std::max(2 * o.group.raft.heartbeat_ticks + 1, o.group.raft.election_ticks)));
    o.leases_per_mille = leases.pick(std::array<std::uint64_t, 3>{1000, 1000, 700});
    o.drift_most_per_mille = leases.pick(std::array<std::int64_t, 2>{0, 50});
  }
  if (root.fork(25).below(2) == 0 && o.load.deletes != 0) o.load.leases = 10;
  o.load.fixed_lease = root.fork(74).coin();
  prng watches = root.fork(26);
  o.load.watchers = watches.below(4) == 0 ? 0 : watches.between(1, 4);
  o.adds_witnesses = root.fork(24).coin();
  o.first_witness = o.adds_witnesses && (o.spares != 0 ? root.fork(43).coin() : root.fork(43).below(4) == 0);
  o.load.hoards_answers = root.fork(71).below(4) == 0;
  if (root.fork(12).below(4) == 0) become_storm(o, root.fork(13));
  prng lines = root.fork(51);
  o.load.lines = lines.between(1, (o.load.clients + 1) / 2);
  o.line_pause_most = lines.pick(std::array<coro::duration, 3>{200ms, 600ms, 3s});
  o.port = draw_port(root.fork(52));
  if (root.fork(32).coin()) let_jobs_pause(o, root.fork(33));
  o.transport.inbound_bytes_max = root.fork(91).pick(std::array<std::size_t, 3>{1, 16384, 16777216});
  if (root.fork(20).below(8) == 0) become_narrow(o, root.fork(21));
  const bool fast = o.network.delay_most < 5ms && o.network.bytes_a_second == 0;
  if (fast && o.spares == 0 && root.fork(41).below(6) == 0) become_lonely(o, root.fork(42));
  prng bits = root.fork(53);
  if (!o.bounds_failover() && bits.below(3) == 0) { // a damaged length swallows the following data for a while
    o.garble_pause_most = bits.pick(std::array<coro::duration, 3>{50ms, 300ms, 2s});
    o.transport.frame_time_max = 1s;
  }
  prng clocks = root.fork(55);
  if (o.load.max_age == 0ms && clocks.below(3) == 0)
    o.clock_pause_most = clocks.pick(std::array<coro::duration, 3>{100ms, 500ms, 2s});
  prng sleeps = root.fork(72);
  o.machines_sleep = sleeps.coin();
  if (o.machines_sleep && o.load.max_age != 0ms && sleeps.coin()) // a node knows the age of its state only by its clock
    o.clock_pause_most = sleeps.pick(std::array<coro::duration, 2>{300ms, 1s});
  prng load = root.fork(56);
  o.load.skewed = load.coin();
  if (load.below(4) == 0) o.load.burst = load.pick(std::array<coro::duration, 3>{20ms, 200ms, 1s});
  if (load.below(8) == 0) o.load.keys = 200; // ranges, and deletions of many keys
  if (o.network.bytes_a_second == 0 && load.below(10) == 0) become_large(o, root.fork(57));
  if (load.below(3) == 0) forget_soon(o.group, root.fork(58));
  prng restless = root.fork(59);
  if (o.spares != 0 && restless.below(4) == 0) become_restless(o, restless);
  prng files = root.fork(80);
  if (files.below(3) == 0) o.edits_per_mille = files.pick(std::array<std::uint64_t, 3>{200, 500, 1000});
  if (root.fork(92).below(4) == 0) speak_etcd(o, root.fork(93));
  draw_surroundings(o, root);
  if (!o.load.is_special()) draw_axes(o, root);
  return o;
}

} // namespace quorumd::sim
