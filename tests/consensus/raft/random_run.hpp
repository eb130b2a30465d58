#pragma once

#include "consensus/raft/core.hpp"
#include "tests/mutants/planted.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>

namespace quorumd::raft::test {

class cluster;

/// The events of a run. A sweep uses them to check that it has covered everything.
struct run_counters {
  std::uint64_t elections = 0;
  std::uint64_t applied = 0;
  std::uint64_t crashes = 0;
  std::uint64_t lost_writes = 0;
  std::uint64_t truncations = 0;
  std::uint64_t installs = 0;
  std::uint64_t loads = 0;
  std::uint64_t reads = 0;
  std::uint64_t joint_changes = 0;
  std::uint64_t inputs = 0; ///< inputs of all cores
};

/// Runs several bare cores for some thousand steps, decided by the seed. Messages are lost, repeated and reordered;
/// writes are delayed; crashes lose unsynced data. There are also cuts, compactions, reads and transfers. With
/// `changes`, the members change, and all nodes but one are members at first. Some seeds run without losses, so that
/// leaders change quickly, leaders sleep, and messages arrive several leaders later. Returns the first violation, or
/// nothing. A broken invariant of the core aborts. `begun` gets the cluster before the first step, to observe it.
[[nodiscard]] std::string random_run(std::uint64_t seed, std::uint64_t nodes, bug b, run_counters& counters,
                                     bool changes = false, const std::function<void(cluster&)>& begun = {});

/// The same, but bytes decide the events, one or two for each decision. After the last byte the faults end. So a fuzzer
/// that changes the bytes changes the run.
[[nodiscard]] std::string directed_run(std::span<const std::byte> decisions, std::uint64_t nodes,
                                       run_counters& counters, bool changes = false,
                                       const std::function<void(cluster&)>& begun = {});

/// Whether one of the seeds fails with the deliberate bug. Each seed runs in its own process.
[[nodiscard]] bool caught_by_random_runs(bug b, std::uint64_t seeds, bool changes = false);

} // namespace quorumd::raft::test
