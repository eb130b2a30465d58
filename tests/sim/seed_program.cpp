#include "tests/sim/seed_program.hpp"

#include "tests/sim/children.hpp"
#include "tests/support/bug_names.hpp"
#include "tests/support/planted_bug.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string_view>
#include <thread>
#include <vector>

namespace quorumd::sim {
namespace {

constexpr const char* seed_options = R"(  --seed N [--mutant NAME]       one run, with its events
  --seeds A..B [--mutant NAME]   many runs
  --mutants N                    finds each deliberate bug within the seeds 1..N
)";

/// The complaints by their seeds. With `until_first`, no run begins after one; otherwise it prints each.
std::map<std::uint64_t, std::string> sweep_seeds(const seed_program& p, std::uint64_t from, std::uint64_t to,
                                                 bool until_first) {
  std::map<std::uint64_t, std::string> failed;
  children runs;
  for (std::uint64_t seed = from;;) {
    for (; seed <= to && runs.running() < std::max(1U, std::thread::hardware_concurrency()); ++seed)
      runs.start(seed, [&p, seed](int out) {
        const std::string wrong = p.run(seed, false);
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

int find_planted_bugs(const seed_program& p, std::uint64_t within) {
  int code = 0;
  for (const bug b : p.bugs) {
    const planted_bug plant(b);
    const auto failed = sweep_seeds(p, 1, within, true);
    const std::string found =
        failed.empty() ? "NOT FOUND" : "seed " + std::to_string(failed.begin()->first) + ": " + failed.begin()->second;
    std::printf("%-22s %.150s\n", std::string(test::name_of(b)).c_str(), found.c_str());
    std::fflush(stdout);
    if (failed.empty()) code = 1;
  }
  return code;
}

} // namespace

int run_seed_program(const seed_program& p, const std::vector<std::string_view>& words) {
  const auto mutant = words.size() == 4 && words[2] == "--mutant" ? test::bug_named(words[3]) : std::nullopt;
  char* rest = nullptr;
  const std::uint64_t first = words.size() == 2 || mutant ? std::strtoull(words[1].data(), &rest, 10) : 0;
  const planted_bug plant(mutant.value_or(bug::none));
  if (first != 0 && words[0] == "--seed") return p.run(first, true).empty() ? 0 : 1;
  if (first != 0 && words[0] == "--mutants") return find_planted_bugs(p, first);
  if (first == 0 || words[0] != "--seeds" || !std::string_view(rest).starts_with("..")) {
    std::fprintf(stderr, "%s\n%s", p.title, seed_options);
    return 64;
  }
  const std::uint64_t last = std::strtoull(rest + 2, nullptr, 10);
  const auto failed = sweep_seeds(p, first, last, false);
  std::printf("%zu of %s runs failed\n", failed.size(), std::to_string(last + 1 - first).c_str());
  return failed.empty() ? 0 : 1;
}

} // namespace quorumd::sim
