#include "tests/model/trace_runs.hpp"

#include "tests/model/apart.hpp"
#include "tests/model/trace.hpp"
#include "tests/support/planted_bug.hpp"

#include <unistd.h>

#include <csignal>
#include <memory>
#include <sstream>
#include <utility>

namespace quorumd::model {
namespace {

/// The output of one run's process: `T step` and the reason if a step violates the specification, and `E step` if the
/// run violated an invariant of Raft or of the core.
struct findings {
  std::optional<std::uint64_t> trace;
  std::optional<std::uint64_t> end;
  std::string why;
};

int report_to = -1;
const trace_check* checked = nullptr;

void report(char what, std::uint64_t step, const std::string& why) {
  const std::string line = std::string(1, what) + " " + std::to_string(step) + "\n" + why;
  (void)!::write(report_to, line.data(), line.size());
}

void report_trace() {
  if (checked != nullptr && checked->broken_at() != 0) report('T', checked->broken_at(), checked->broken() + "\n");
}

// Here the core may break an invariant. This reports the step.
void aborted(int) {
  report_trace();
  report('E', checked == nullptr ? 0 : checked->steps() + 1, "");
  ::_exit(1);
}

void run_and_report(std::uint64_t seed, bug m, bool changes, int out) {
  report_to = out;
  (void)std::signal(SIGABRT, aborted);
  std::unique_ptr<trace_check> check;
  raft::test::run_counters counters;
  const std::string broken = raft::test::random_run(seed, changes ? 4 : 3, m, counters, changes, [&](auto& c) {
    check = std::make_unique<trace_check>(c);
    checked = check.get();
  });
  report_trace();
  if (!broken.empty()) report('E', check->steps(), "");
}

findings parse(const std::string& text) {
  findings found;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const bool mark = line.size() > 2 && line[1] == ' ' && (line[0] == 'T' || line[0] == 'E');
    if (!mark)
      found.why += found.why.empty() ? line : "\n" + line;
    else
      (line[0] == 'T' ? found.trace : found.end) = std::stoull(line.substr(2));
  }
  return found;
}

} // namespace

traced traced_run(std::uint64_t seed, std::uint64_t nodes, raft::test::run_counters& counters, bool changes) {
  std::unique_ptr<trace_check> check;
  traced result;
  result.broken = raft::test::random_run(seed, nodes, bug::none, counters, changes,
                                         [&](auto& c) { check = std::make_unique<trace_check>(c); });
  result.steps = check->steps();
  result.moves = check->moves();
  if (!check->broken().empty()) result.broken = check->broken();
  return result;
}

catches catch_mutant(bug m, std::uint64_t seeds, bool changes) {
  require_mutants();
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    findings f = parse(apart([&](int out) { run_and_report(seed, m, changes, out); }));
    // If the wrong step itself does harm, the run cannot show which check is earlier.
    if (f.trace && f.trace != f.end) return {.seed = seed, .step = *f.trace, .why = std::move(f.why), .harm = f.end};
  }
  return {};
}

} // namespace quorumd::model
