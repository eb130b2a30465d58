#include "tests/sim/timing/training.hpp"

#include "tests/sim/timing/trace_replay.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <future>
#include <vector>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::array training_families{climate::calm, climate::bursts, climate::starved};
constexpr std::array unseen_families{climate::satellite, climate::radio};
constexpr std::uint64_t traces_a_family = 6;
constexpr std::uint64_t first_judged_seed = 101;
constexpr std::array<std::uint8_t, 8> candidates{12, 15, 20, 25, 30, 40, 60, 80};
constexpr double experience_days = 0.05; // a cell that decided for less has too few elections to judge

/// Calls f with each trace of the family, on several threads, and returns the results in order.
template <class F>
auto for_traces(climate kind, std::uint64_t first_seed, F f) {
  std::vector<std::future<std::invoke_result_t<F, silence_trace>>> running;
  for (std::uint64_t n = 0; n < traces_a_family; ++n)
    running.push_back(std::async(std::launch::async, [=] { return f(record_trace(kind, first_seed + n)); }));
  std::vector<std::invoke_result_t<F, silence_trace>> results;
  for (auto& r : running) results.push_back(r.get());
  return results;
}

using by_candidate = std::array<figures_by_cell, candidates.size()>;

by_candidate try_candidates(const silence_trace& t) {
  by_candidate all;
  for (std::size_t k = 0; k < candidates.size(); ++k)
    all[k] = replay(t, node::margin_table(node::margin_table::filled(candidates[k])));
  return all;
}

struct comparison {
  static constexpr std::array<int, 16> timeouts_ms{100, 150,  200,  300,  400,  500,  600,  700,
                                                   800, 1000, 1250, 1500, 2000, 3000, 4000, 6000};
  std::array<replay_figures, timeouts_ms.size()> fixed{};
  replay_figures constant{};
  replay_figures learned{};
};

comparison compare_on(const silence_trace& t) {
  comparison c{.constant = sum_of(replay(t, node::constant_margin())),
               .learned = sum_of(replay(t, node::learned_margin()))};
  for (std::size_t i = 0; i < c.fixed.size(); ++i) c.fixed[i] = replay(t, 1ms * comparison::timeouts_ms[i]);
  return c;
}

void print_cell(const replay_figures& f) {
  std::printf(" %.1f, %.0f ms, %.2f s |", f.false_elections / f.days, f.detection_ms_days / f.days,
              f.unavailable_ms() / f.days / 1000);
}

/// Prints the family's row, and returns its figures.
comparison compare_family(climate kind, const char* note) {
  comparison sum;
  for (const comparison& c : for_traces(kind, first_judged_seed, compare_on)) {
    for (std::size_t i = 0; i < c.fixed.size(); ++i) sum.fixed[i].add(c.fixed[i]);
    sum.constant.add(c.constant);
    sum.learned.add(c.learned);
  }
  const auto usual =
      static_cast<std::size_t>(std::ranges::find(comparison::timeouts_ms, 300) - comparison::timeouts_ms.begin());
  std::printf("| %s%s |", std::string(climate_names.at(static_cast<std::size_t>(kind))).c_str(), note);
  for (const replay_figures& f : {sum.fixed.at(usual), std::ranges::min(sum.fixed, {}, &replay_figures::unavailable_ms),
                                  sum.constant, sum.learned})
    print_cell(f);
  std::printf("\n");
  return sum;
}

} // namespace

trained_margins train_margins() {
  by_candidate sum{};
  for (const climate kind : training_families)
    for (const by_candidate& one : for_traces(kind, 1, try_candidates))
      for (std::size_t k = 0; k < candidates.size(); ++k)
        for (std::size_t cell = 0; cell < node::margin_table::cells; ++cell) sum[k][cell].add(one[k][cell]);
  const auto best = [&](auto cost) {
    return candidates.at(static_cast<std::size_t>(std::ranges::min_element(sum, {}, cost) - sum.begin()));
  };
  trained_margins m{.constant = best([](const figures_by_cell& f) { return sum_of(f).unavailable_ms(); })};
  for (std::size_t cell = 0; cell < node::margin_table::cells; ++cell) {
    const bool known = std::ranges::all_of(sum, [&](const auto& f) { return f[cell].days >= experience_days; });
    m.table[cell] = known ? best([&](const auto& f) { return f[cell].unavailable_ms() / f[cell].days; }) : m.constant;
  }
  return m;
}

std::string header_of(const trained_margins& m) {
  std::string values;
  for (const std::uint8_t tenths : m.table) values += (values.empty() ? "" : ", ") + std::to_string(tenths);
  return "// Written by ./dev timing train.\n#pragma once\n\n#include \"daemon/node/raft/timing/margin_policy.hpp\"\n\n"
         "namespace quorumd::node {\n\ninline constexpr margin_table::values learned_margins{" +
         values + "};\n\n} // namespace quorumd::node\n";
}

void compare_policies() {
  std::printf("Each cell: false elections a day, time to notice a silent leader, unavailable time a day\n\n"
              "| family | 300 ms fixed | best fixed, in hindsight | constant | learned |\n"
              "| --- | --- | --- | --- | --- |\n");
  double worst = 0;
  comparison unseen;
  const auto note_worst = [&](const comparison& c) {
    worst = std::max(worst, c.learned.unavailable_ms() / c.constant.unavailable_ms());
  };
  for (const climate kind : training_families) note_worst(compare_family(kind, ""));
  for (const climate kind : unseen_families) {
    const comparison c = compare_family(kind, " (not trained)");
    note_worst(c);
    unseen.constant.add(c.constant);
    unseen.learned.add(c.learned);
  }
  const double share = unseen.learned.unavailable_ms() / unseen.constant.unavailable_ms();
  std::printf(
      "\nUnavailable time with the table: %+.0f%% on the families without training, %+.0f%% in the worst family.\n"
      "The default should be: %s\n",
      (share - 1) * 100, (worst - 1) * 100, share <= 0.9 && worst <= 1.02 ? "learned" : "constant");
}

} // namespace quorumd::sim
