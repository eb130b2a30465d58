#pragma once

#include "tests/sim/checkers/history.hpp"
#include "tests/sim/counters.hpp"
#include "tests/sim/coverage.hpp"
#include "tests/sim/fault_script.hpp"
#include "tests/sim/features.hpp"
#include "tests/sim/overrides.hpp"
#include "tests/sim/plan.hpp"
#include "tests/sim/seeds.hpp"
#include "tests/sim/told.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::sim {

/// The parameters of a run.
struct run_spec {
  seeds seed;
  std::string mutant; ///< the deliberate bug, or empty
  overrides changed;
};

/// The records that a run should keep.
struct run_options {
  bool print = false;                ///< prints every event
  told_to tell;                      ///< receives the run's story
  fault_script::listener on_fault;   ///< receives the run's faults, if they are new
  bool keep_history = false;         ///< the clients' operations
  sim::coverage* coverage = nullptr; ///< counts the run's coverage
};

struct run_result {
  std::string complaint; ///< empty if there was no error
  counters counts;
  fault_set faults = 0;     ///< the kinds that it has drawn
  std::uint64_t hash = 0;   ///< hash of the trace
  std::uint64_t events = 0; ///< number of events in it
  std::uint64_t steps = 0;
  coro::duration virtual_time{};
  std::vector<operation> history; ///< if keep_history was set
};

/// A run with fewer acknowledged writes proves too little.
inline constexpr std::uint64_t acknowledged_min = 10;

/// Runs one seed: faults under load, then healing, then the final checks. If the run has overrides, `earlier` contains
/// the faults of the seed's own run (faults_of). Otherwise new faults are drawn.
[[nodiscard]] run_result run_seed(const run_spec& s, const run_options& o = {}, std::vector<fault> earlier = {});

/// The faults of the seed's own run without overrides, in order. It uses a separate process, because that run may break
/// an invariant.
[[nodiscard]] std::vector<fault> faults_of(const seeds& s, const std::string& mutant);

/// Like run_seed(), but finds the needed faults itself.
[[nodiscard]] run_result run_again(const run_spec& s, const run_options& o = {});

/// The command that repeats the run.
[[nodiscard]] std::string replay_command(const run_spec& s);

/// The plan of the seed, with the changes.
[[nodiscard]] plan plan_of(const run_spec& s);

} // namespace quorumd::sim
