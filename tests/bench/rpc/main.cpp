// bench_rpc [--quick] [ID ...]: measures each problem of RPC beside its solution, between two processes on loopback.
#include "tests/bench/rpc/problems.hpp"
#include "tests/bench/rpc/processes.hpp"

#include <sysexits.h>

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <vector>

namespace quorumd::bench {
namespace {

struct problem {
  const char* id;
  const char* title;
  void (*measure)(table&);
};

constexpr problem problems[] = {
    {"calls", "A task and a connection for each call, or one stream", calls},
    {"encodings", "Encodings of an append with 64 entries", encodings},
    {"round-trip", "The share of encoding in a round trip", round_trip},
    {"coalescing", "One write for each message, or coalesced writes", coalescing},
    {"heartbeats", "One heartbeat message for each group, or one for each peer", heartbeats},
    {"locks", "One lock around the state, or one owner loop", locks},
};

void print_help(std::FILE* to) {
  std::fputs("usage: bench_rpc [--quick] [ID ...]\n"
             "Prints a Markdown table for each ID, or all tables in about two minutes.\n\n"
             "  --quick      run one very short round: it checks the program, and its figures are not reliable\n\n",
             to);
  for (const problem& p : problems) std::fprintf(to, "  %-12s %s\n", p.id, p.title);
}

int run_problems(const std::vector<std::string_view>& arguments) {
  bool quick = false;
  std::vector<const problem*> chosen;
  for (const std::string_view word : arguments) {
    const problem* named = std::find_if(std::begin(problems), std::end(problems), [&](auto p) { return p.id == word; });
    if (named != std::end(problems)) {
      if (std::count(chosen.begin(), chosen.end(), named) == 0) chosen.push_back(named);
    } else if (word == "--quick") {
      quick = true;
    } else if (word == "--help" || word == "-h") {
      print_help(stdout);
      return 0;
    } else {
      std::fprintf(stderr, "bench_rpc: unknown %s '%s'\n", word.starts_with('-') ? "option" : "table", word.data());
      print_help(stderr);
      return EX_USAGE;
    }
  }
  if (chosen.empty())
    for (const problem& p : problems) chosen.push_back(&p);
  for (const problem* p : chosen) {
    table t(p->id, p->title, quick);
    p->measure(t);
    require(std::fputs(t.markdown().c_str(), stdout) >= 0 && std::fflush(stdout) == 0, "cannot write the table");
  }
  return 0;
}

} // namespace
} // namespace quorumd::bench

int main(int argc, char** argv) {
  return quorumd::bench::run_problems({argv + 1, argv + argc});
}
