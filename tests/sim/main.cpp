#include "tests/sim/arguments.hpp"
#include "tests/sim/explain.hpp"
#include "tests/sim/guided.hpp"
#include "tests/sim/shrink.hpp"
#include "tests/sim/sweep.hpp"
#include "tests/support/planted_bug.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cinttypes>
#include <cstdio>
#include <set>
#include <string_view>

using namespace quorumd::sim;

namespace {

constexpr const char* usage =
    R"(quorumd_sim: clusters of real nodes in one process on virtual time; one seed decides everything

  --seed N [--trace] [--mutant NAME]         one run; prints its counters and the hash of its trace
  --explain N [--mutant NAME]                one run as a story: who led, faults, members, and what went wrong
  --shrink N [--jobs J] [--mutant NAME]      the smallest run that still fails as that of the seed does
  --seeds A..B [--jobs J] [--mutant NAME]    a sweep; prints what failed and how to see it again
      [--twice]                              every seed a second time, in another process (else every hundredth)
  --minutes M [--from N] [--jobs J]          a sweep of as many seeds as so many minutes allow, from N on, else from a
      [--mutant NAME] [--twice]              seed that the clock gives; says how far it is once a minute
      [--guided]                             either sweep: keeps the runs that did something new, and every second run is
                                             a variation of one of them
      [--with FEATURE,...]                   only the seeds that have these features; for one run, the next such seed.
                                             A wrong name lists all
      [--keyspaces] [--hotstuff] [--sites]   short for --with keyspaces, hotstuff and links
  --mutants [--within N] [--jobs J]          each deliberate bug must be caught within N runs that have the features it
      [--mutant NAME]                        needs, and the seed that catches it must pass without it.
                                             --with: the bugs of one feature
  --list-mutants

One run (--seed, --explain, --shrink) can differ from its seed's. Its faults are then those of the seed's own run, at
the same moments, and what is left out moves no other:
  --skip 3,5-9           without the faults and changes of members of these numbers (--explain shows them)
  --without KIND,...     without crash, crash-within-write, crash-all, stop, partition, one-way, cut, pause, slow-disk,
                         full-disk, failing-sync, slow-candidate, crash-candidate, split, change, line, garble,
                         flips, sessions, leases, watches, port, edits, etcd, keyspaces, backups, lasting,
                         users, links, quota, locks, maintenance, archives, routes, standby, operator
  --clients N  --nodes N  --trouble-ms N
  --plain PART,...       these have their defaults: costs, network, lines, workers, log, consensus, node, snapshots, streams

One run can also come from more than its seed, as the variations of a guided sweep do:
  --redraw PART:N,...    this part is drawn from seed N: plan, or of the plan plan-load, plan-members, plan-faults,
                         plan-network, plan-workers, plan-log, plan-rest; order, network, clients, faults, changes, nodes
  --turn MS:N,...        from that millisecond on the order of things, the network and the faults are drawn from N
)";

/// Sweeps with fewer runs need not cover everything.
constexpr std::uint64_t long_enough = 100;
constexpr std::uint64_t long_enough_for_pairs = 3000;

void print(const counters& c) {
  for (std::size_t i = 0; i < counter_infos.size(); ++i)
    std::printf("  %-28.*s %" PRIu64 "\n", static_cast<int>(counter_infos[i].name.size()), counter_infos[i].name.data(),
                c.all()[i]);
}

int run_one(const arguments& a) {
  const run_result r = run_again(a.spec, {.print = a.trace});
  std::printf("seed %" PRIu64 ": %.3f virtual seconds, %" PRIu64 " steps, with %s\n", a.spec.seed.seed(),
              std::chrono::duration<double>(r.virtual_time).count(), r.steps, features_of(plan_of(a.spec)).c_str());
  print(r.counts);
  std::printf("trace %016" PRIx64 " (%" PRIu64 " events)\n", r.hash, r.events);
  if (r.complaint.empty()) return 0;
  std::printf("FAILED: %s\n  replay: %s --trace\n", r.complaint.c_str(), replay_command(a.spec).c_str());
  return 1;
}

int run_explain(const arguments& a) {
  std::printf("seed %" PRIu64 ", with %s\n", a.spec.seed.seed(), features_of(plan_of(a.spec)).c_str());
  const explanation e = explain(a.spec);
  for (const std::string& line : e.lines) std::puts(line.c_str());
  std::puts(e.complaint.empty() ? "no error" : ("FAILED: " + e.complaint).c_str());
  return e.complaint.empty() ? 0 : 1;
}

int run_shrink(const arguments& a) {
  const shrink_result r = shrink({.from = a.spec, .jobs = a.jobs});
  if (r.complaint.empty()) {
    std::printf("seed %" PRIu64 " does not fail: there is nothing to shrink\n", a.spec.seed.seed());
    return 1;
  }
  std::printf("seed %" PRIu64 " FAILED: %s\n", a.spec.seed.seed(), r.complaint.c_str());
  std::printf("after %" PRIu64 " runs: %zu of %zu faults, %" PRIu64 " of %" PRIu64 " nodes, %" PRIu64 " of %" PRIu64
              " clients, %.3f of %.3f s, %" PRIu64 " of %" PRIu64 " events\n",
              r.runs, r.after.faults, r.before.faults, r.after.nodes, r.before.nodes, r.after.clients, r.before.clients,
              r.after.seconds, r.before.seconds, r.after.events, r.before.events);
  if (!r.is_minimal) std::puts("the limit of runs has ended the search, so a smaller run may exist");
  std::printf("still: %s\n  replay: %s --trace\n", r.still.c_str(), replay_command(r.smallest).c_str());
  return 0;
}

/// Some pairs come once in thousands of seeds, so a sweep can miss them by chance. Runs later seeds that plan the pair.
bool passes_in_later_seeds(const std::string& pair, const sweep_options& o) {
  const std::string both = pair.substr(0, pair.find(' ')) + ',' + pair.substr(pair.rfind(' ') + 1);
  if (!check_features(both).empty()) return false;
  const sweep_result r =
      sweep({.first = o.first, .last = o.first + 200'000, .at_most = {}, .jobs = o.jobs, .with = both, .runs_max = 5});
  std::printf("%" PRIu64 " further seeds have %s\n", r.runs, pair.c_str());
  return r.failures.empty() && std::ranges::count(r.pairs.missing(), pair) == 0;
}

/// Whether the sweep covered everything required, and nothing failed.
bool good(const sweep_result& r, const sweep_options& o) {
  bool all = r.failures.empty();
  for (std::size_t i = 0; i < counter_infos.size() && r.runs >= long_enough; ++i) {
    if (r.counts.all()[i] != 0 || !counter_infos[i].must_happen) continue;
    std::printf("FAILED: the sweep had no '%.*s', so it did not test everything\n",
                static_cast<int>(counter_infos[i].name.size()), counter_infos[i].name.data());
    all = false;
  }
  if (r.runs < long_enough_for_pairs) return all;
  for (const std::string& pair : r.pairs.missing()) {
    if (passes_in_later_seeds(pair, o)) continue;
    std::printf("FAILED: the sweep had no %s\n", pair.c_str());
    all = false;
  }
  return all;
}

int run_sweep(const arguments& a, sweep_options o) {
  o.with = a.with;
  const sweep_result r = sweep(o);
  std::printf("%" PRIu64 " seeds in %.1f s, %" PRIu64 " steps, %zu failed\n", r.runs, r.seconds, r.steps,
              r.failures.size());
  if (o.at_most) std::printf("%.0f seeds an hour\n", static_cast<double>(r.runs) / r.seconds * 3600);
  print(r.counts);
  std::puts(r.pairs.text().c_str());
  const bool passes = a.with.empty() ? good(r, o) : r.failures.empty() && r.runs != 0;
  for (const sweep_failure& f : r.failures)
    std::printf("failed: seed %" PRIu64 "; replay: %s\n", f.seed, replay_command({f.seed, a.spec.mutant, {}}).c_str());
  return passes ? 0 : 1;
}

int run_guided(const guided_options& o) {
  const guided_result r = sweep_guided(o);
  std::printf("%" PRIu64 " runs in %.1f s, %" PRIu64 " steps: %" PRIu64 " fresh seeds, %" PRIu64 " variations\n",
              r.runs, r.seconds, r.steps, r.fresh, r.runs - r.fresh);
  std::printf("kept for new coverage: %" PRIu64 " seeds, %" PRIu64 " variations\n", r.kept_fresh,
              r.kept - r.kept_fresh);
  std::printf("branches, pairs of events and counters, by how often:");
  for (const auto& [runs, reached] : r.reached) std::printf(" %" PRIu64 " after run %" PRIu64, reached, runs);
  std::printf("\n");
  print(r.counts);
  for (const guided_failure& f : r.failures)
    std::printf("failed %" PRIu64 " times, first in run %" PRIu64 ": %s\n  replay: %s\n", f.times, f.run, f.why.c_str(),
                replay_command(f.what).c_str());
  return r.failures.empty() ? 0 : 1;
}

/// Starts from the given seed, or from one that depends on the clock.
int run_minutes(const arguments& a) {
  constexpr std::uint64_t drawn_below = 1'000'000'000; // short enough to type
  const auto now = std::chrono::system_clock::now().time_since_epoch().count();
  const std::uint64_t first = a.from ? *a.from : mix(static_cast<std::uint64_t>(now)) % drawn_below;
  std::printf("seeds from %" PRIu64 "\n", first);
  if (a.guided) return run_guided({.first = first, .at_most = a.minutes, .jobs = a.jobs, .mutant = a.spec.mutant});
  return run_sweep(a, {.first = first,
                       .last = UINT64_MAX,
                       .at_most = a.minutes,
                       .jobs = a.jobs,
                       .mutant = a.spec.mutant,
                       .twice = a.twice});
}

int run_mutants(const arguments& a) {
  std::set<std::uint64_t> found_by;
  std::size_t searches = 0;
  bool good = true;
  for (const std::string_view name : mutant_names()) {
    if (!a.spec.mutant.empty() && name != a.spec.mutant) continue;
    if (features_of_mutant(name) == by_unit_test) {
      if (a.with.empty()) std::printf("%-26.*s is left to a unit test\n", static_cast<int>(name.size()), name.data());
      continue;
    }
    if (!implies(features_of_mutant(name), a.with)) continue;
    ++searches;
    const sweep_result r = sweep({.last = UINT64_MAX,
                                  .jobs = a.jobs,
                                  .mutant = name,
                                  .quiet = true,
                                  .stop_at_first = true,
                                  .with = features_of_mutant(name),
                                  .runs_max = a.within});
    if (r.failures.empty()) {
      std::printf("%-26.*s NOT CAUGHT by %" PRIu64 " seeds\n", static_cast<int>(name.size()), name.data(), r.runs);
      good = false;
      continue;
    }
    const sweep_failure& f = r.failures.front();
    found_by.insert(f.seed);
    std::printf("%-26.*s caught within %" PRIu64 " runs, by seed %" PRIu64 ": %s\n", static_cast<int>(name.size()),
                name.data(), r.runs, f.seed, f.why.c_str());
    std::fflush(stdout);
  }
  if (searches == 0) {
    std::puts("FAILED: nothing was searched, because these options select no deliberate bug");
    return 1;
  }
  for (const std::uint64_t seed : found_by)
    for (const sweep_failure& f : sweep({.first = seed, .last = seed, .jobs = 1, .quiet = true}).failures) {
      std::printf("without a mutant seed %" PRIu64 " fails too: %s\n", f.seed, f.why.c_str());
      good = false;
    }
  if (good) std::printf("without a mutant these %zu seeds pass\n", found_by.size());
  return good ? 0 : 1;
}

int run_list() {
  for (const std::string_view name : mutant_names()) std::printf("%.*s\n", static_cast<int>(name.size()), name.data());
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  if (argc == 2 && std::string_view(argv[1]) == "--help") {
    std::fputs(usage, stdout);
    return 0;
  }
  arguments a;
  if (const std::string wrong = parse(argc, argv, a); !wrong.empty()) {
    std::fprintf(stderr, "quorumd_sim: %s\n\n%s", wrong.c_str(), usage);
    return 64;
  }
  if (a.what == arguments::task::mutants || !a.spec.mutant.empty()) quorumd::require_mutants();
  switch (a.what) {
  case arguments::task::report:
    write_second_report(a.spec, STDOUT_FILENO);
    return 0;
  case arguments::task::explain:
    return run_explain(a);
  case arguments::task::shrink:
    return run_shrink(a);
  case arguments::task::seeds:
    if (a.guided)
      return run_guided({.first = a.seeds.first,
                         .runs_max = a.seeds.second - a.seeds.first + 1,
                         .jobs = a.jobs,
                         .mutant = a.spec.mutant});
    return run_sweep(
        a, {.first = a.seeds.first, .last = a.seeds.second, .jobs = a.jobs, .mutant = a.spec.mutant, .twice = a.twice});
  case arguments::task::minutes:
    return run_minutes(a);
  case arguments::task::mutants:
    return run_mutants(a);
  case arguments::task::list:
    return run_list();
  default:
    return run_one(a);
  }
}
