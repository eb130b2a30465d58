#include "tests/sim/children.hpp"
#include "tests/sim/hotstuff/hotstuff_run.hpp"
#include "tests/support/bug_names.hpp"
#include "tests/support/planted_bug.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string_view>
#include <thread>
#include <vector>

namespace quorumd::sim {
namespace {

constexpr const char* hotstuff_usage = R"(quorumd_hotstuff_sim: a HotStuff cluster with a lying member and random faults
  --seed N [--mutant NAME]       one run, with its events
  --seeds A..B [--mutant NAME]   many runs
  --mutants N                    finds each deliberate bug within the seeds 1..N
)";

constexpr std::array driver_bugs{bug::count_batch_twice, bug::time_on_one_word, bug::snapshot_on_one_word,
                                 bug::digest_without_ledger, bug::foreign_caller};

/// The complaints by their seeds. With `until_first`, no run begins after one; otherwise it prints each.
std::map<std::uint64_t, std::string> sweep_hotstuff(std::uint64_t from, std::uint64_t to, bool until_first) {
  std::map<std::uint64_t, std::string> failed;
  children runs;
  for (std::uint64_t seed = from;;) {
    for (; seed <= to && runs.running() < std::max(1U, std::thread::hardware_concurrency()); ++seed)
      runs.start(seed, [seed](int out) {
        const std::string wrong = run_hotstuff(seed, false);
        write_all(out, wrong.data(), wrong.size());
      });
    if (runs.running() == 0) return failed;
    for (const ended_child& c : runs.wait()) {
      if (c.why.empty() && c.output.empty()) continue;
      const std::string& why = failed[c.tag] = c.why + c.output;
      if (!until_first) std::printf("seed %s FAILED: %s\n", std::to_string(c.tag).c_str(), why.c_str());
      std::fflush(stdout);
    }
    if (until_first && !failed.empty()) to = 0;
  }
}

int find_driver_bugs(std::uint64_t within) {
  int code = 0;
  for (const bug b : driver_bugs) {
    const planted_bug plant(b);
    const auto failed = sweep_hotstuff(1, within, true);
    const std::string found =
        failed.empty() ? "NOT FOUND" : "seed " + std::to_string(failed.begin()->first) + ": " + failed.begin()->second;
    std::printf("%-22s %.150s\n", std::string(test::name_of(b)).c_str(), found.c_str());
    std::fflush(stdout);
    if (failed.empty()) code = 1;
  }
  return code;
}

int hotstuff_main(const std::vector<std::string_view>& words) {
  const auto mutant = words.size() == 4 && words[2] == "--mutant" ? test::bug_named(words[3]) : std::nullopt;
  char* rest = nullptr;
  const std::uint64_t first = words.size() == 2 || mutant ? std::strtoull(words[1].data(), &rest, 10) : 0;
  const planted_bug plant(mutant.value_or(bug::none));
  if (first != 0 && words[0] == "--seed") return run_hotstuff(first, true).empty() ? 0 : 1;
  if (first != 0 && words[0] == "--mutants") return find_driver_bugs(first);
  if (first == 0 || words[0] != "--seeds" || !std::string_view(rest).starts_with("..")) {
    std::fputs(hotstuff_usage, stderr);
    return 64;
  }
  const std::uint64_t last = std::strtoull(rest + 2, nullptr, 10);
  const auto failed = sweep_hotstuff(first, last, false);
  std::printf("%zu of %s runs failed\n", failed.size(), std::to_string(last + 1 - first).c_str());
  return failed.empty() ? 0 : 1;
}

} // namespace
} // namespace quorumd::sim

int main(int count, char** words) {
  return quorumd::sim::hotstuff_main({words + 1, words + count});
}
