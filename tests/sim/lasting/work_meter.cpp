#include "tests/sim/lasting/work_meter.hpp"

#include <algorithm>
#include <string>

namespace quorumd::sim {

using namespace std::chrono_literals;

std::uint64_t work_meter::written() const {
  std::uint64_t sum = 0;
  for (const node_id id : cluster_.ids()) sum += cluster_.disk(id).written_bytes();
  return sum;
}

std::uint64_t work_meter::applied() const {
  std::uint64_t most = 0;
  for (const node_id id : cluster_.with_data())
    if (cluster_.up(id)) most = std::max(most, cluster_.the_node(id).applied_in_all_groups());
  return most;
}

complaint work_meter::check() const {
  const plan& p = cluster_.the_plan();
  const std::uint64_t members = cluster_.members().size();
  const std::uint64_t groups = p.has_groups() ? p.group.groups : 1;
  const coro::duration time = cluster_.clock().now() - began_;
  const auto seconds = static_cast<std::uint64_t>(time / 1s) + 1;
  std::uint64_t state = 0;
  for (const node_id id : cluster_.with_data()) {
    std::uint64_t own = 0;
    for (const std::string& path : cluster_.disk(id).memory().paths())
      if (path.contains("/snapshots/")) own += cluster_.disk(id).memory().contents(path).size();
    state = std::max(state, own);
  }
  // The leaders add entries for the time and for leases, above all new leaders.
  const coro::duration upkeep = std::min(p.group.time_interval, p.group.leases.checkpoint_interval);
  const std::uint64_t entries = applied() - std::min(applied(), applied_before_);
  const std::uint64_t entries_most =
      100 + probes_.requests() + (p.lasting == lasting_fault::moving_leader ? 10 * seconds : 0) +
      (1 + std::min<std::uint64_t>(p.load.keyspaces, 5)) * static_cast<std::uint64_t>(time / upkeep);
  // Each lease that earlier clients have left behind gets one checkpoint in an interval.
  const std::uint64_t checkpoints =
      std::min(cluster_.changes().checkpoints() - checkpoints_before_,
               leases_before_ * static_cast<std::uint64_t>(time / p.group.leases.checkpoint_interval));
  if (entries > 2 * entries_most + checkpoints) return "the logs grew by " + std::to_string(entries) + " entries";
  const std::uint64_t entry_bytes = p.charter ? 1024 * members : 512; // with its certificates
  const std::uint64_t data = probes_.bytes() + (entries + 2 * seconds) * entry_bytes;
  const node::snapshot_policy& s = p.group.snapshots;
  const std::uint64_t padded = data + 4096 * entries; // the interval counts whole pages of the log
  const std::uint64_t snapshots = 2 + (p.charter ? data / p.charter->first.snapshot_every_bytes
                                                 : entries / s.every_entries + padded / s.every_bytes);

  const std::uint32_t beat_ticks = p.measures_timing() ? 2 : p.group.raft.heartbeat_ticks; // it follows the timeout
  const std::uint64_t heartbeats = groups * static_cast<std::uint64_t>(time / (p.group.tick * beat_ticks));
  // Each member is asked for the status of all once a second, and each of its groups asks for a consistency check.
  const coro::duration check_every = p.group.consistency.every;
  const std::uint64_t checks = check_every > 0s ? groups * static_cast<std::uint64_t>(time / check_every) : 0;
  const std::uint64_t status_bytes = std::max(4096 * seconds, 1024 * (seconds + checks));
  // A member that lags may need a snapshot every few seconds.
  const std::uint64_t sent_most =
      members * (2 * data + 512 * heartbeats + members * status_bytes) + seconds / 2 * state;
  const std::uint64_t syncs = p.charter ? 4 * (entries + 2 * seconds) : entries; // HotStuff saves each vote
  const auto attempts = static_cast<std::uint64_t>(p.lasting == lasting_fault::full_disk ? time / s.retry_after : 0);
  // After a snapshot, a full member frees its old segment. Only the header of a new segment can do that.
  const std::uint64_t rolls = std::min(attempts, cluster_.counts()[counter::snapshots_taken] - snapshots_before_);
  // A sync writes whole pages, and a segment is cleared before its use.
  const std::uint64_t written_most =
      members * (4 * data + 16'384 * syncs + 8 * p.wal.segment_bytes + 2 * snapshots * state) + attempts * state +
      rolls * p.wal.segment_bytes;
  const auto excess = [&](const std::string& verb, std::uint64_t bytes, std::uint64_t most) {
    const std::string text = "the members " + verb + " " + std::to_string(bytes) + " bytes in " +
                             std::to_string(seconds) + " s, and " + std::to_string(most) + " are enough";
    cluster_.clock().trace().note(cluster_.clock().now(), text);
    return bytes > most ? text : complaint();
  };
  const complaint wrong = excess("sent", sent() - sent_before_, sent_most);
  return wrong.empty() ? excess("wrote", written() - written_before_, written_most) : wrong;
}

} // namespace quorumd::sim
