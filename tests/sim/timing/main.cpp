#include "daemon/node/raft/timing/learned_margins.hpp"
#include "tests/sim/timing/training.hpp"
#include "tests/sim/timing/weather_trial.hpp"
#include "tests/sim/words.hpp"

#include <cinttypes>
#include <cstdio>
#include <exception>
#include <fstream>
#include <string>
#include <string_view>

using namespace quorumd;
using namespace quorumd::sim;
using namespace std::chrono_literals;

namespace {

constexpr const char* usage = R"(quorumd_timing: figures and training for measured timeouts (docs/internals/timing.md)

  weather [SEEDS]   whole nodes in each family of weather for half an hour, with fixed and with measured timeouts;
                    default: 4 seeds
  bursts            a short form of that; fails unless measured timeouts spare two of three false elections
  calm [SEEDS]      whole nodes on calm lines, until the patience is least; fails at a false election; default: 10000
  train FILE        replays traces, and writes the learned table as a C++ header
  check             fails unless this build has the table and the constant that training finds
  compare           replays other traces with fixed timeouts, the constant and the table
)";

trial_figures try_weather(climate kind, client::timing_mode mode, std::uint64_t seeds, coro::duration length) {
  std::vector<weather_trial> trials;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed)
    trials.push_back({.kind = kind, .seed = seed, .length = length, .timing = {.mode = mode}});
  const trial_figures f = run_trials(trials);
  const auto seconds = [](coro::duration d) { return std::chrono::duration<double>(d).count(); };
  std::printf("| %s | %s | %" PRIu64 " | %.1f s | %.1f s | %.0f ms |\n",
              std::string(climate_names.at(static_cast<std::size_t>(kind))).c_str(), client::name_of(mode),
              f.false_elections, seconds(f.leaderless), seconds(f.stalled),
              seconds(f.detection) * 1000 / static_cast<double>(f.trials));
  std::fflush(stdout);
  return f;
}

void print_heading() {
  std::puts(
      "| family | timing | false elections | without a leader | writes stalled | a silent leader is noticed after |\n"
      "| --- | --- | --- | --- | --- | --- |");
}

int run_weather(std::uint64_t seeds) {
  print_heading();
  for (std::size_t kind = 0; kind < climate_names.size(); ++kind)
    for (const auto mode : {client::timing_mode::fixed, client::timing_mode::measured})
      (void)try_weather(static_cast<climate>(kind), mode, seeds, 30min);
  return 0;
}

int run_bursts() {
  print_heading();
  const trial_figures fixed = try_weather(climate::bursts, client::timing_mode::fixed, 2, 30min);
  const trial_figures measured = try_weather(climate::bursts, client::timing_mode::measured, 2, 30min);
  return fixed.false_elections != 0 && 3 * measured.false_elections <= fixed.false_elections ? 0 : 1;
}

/// A minute of the controller takes 0.3 s, so the patience is least for the second half of each run.
int run_calm(std::uint64_t seeds) {
  const node::timing_options quick{.mode = client::timing_mode::measured, .minute = 300ms};
  std::vector<weather_trial> trials;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) trials.push_back({.seed = seed, .length = 4s, .timing = quick});
  const trial_figures f = run_trials(trials);
  const coro::duration last = f.last_detection / static_cast<std::int64_t>(f.trials);
  std::printf("%" PRIu64 " seeds: %" PRIu64 " false elections; the patience ended at %" PRId64 " ms on average\n",
              f.trials, f.false_elections, static_cast<std::int64_t>(last / 1ms));
  return f.false_elections == 0 && f.leaderless == 0s && last == quick.least ? 0 : 1;
}

int run_train(const char* path) {
  const trained_margins m = train_margins();
  if (!(std::ofstream(path) << header_of(m) << std::flush))
    throw std::runtime_error(std::string("cannot write ") + path);
  std::printf("wrote %s; the best constant k is %.1f\n", path, m.constant / 10.0);
  return 0;
}

int run_check() {
  const trained_margins m = train_margins();
  if (m.table == node::learned_margins && m.constant == node::constant_margin_tenths) return 0;
  std::printf("training finds another table, or the constant k = %.1f: run ./dev timing train\n", m.constant / 10.0);
  return 1;
}

int run(int argc, char** argv) {
  const std::string_view command = argc > 1 ? argv[1] : "";
  const std::uint64_t seeds = argc == 3 ? number(argv[2]).value_or(0) : 0;
  const bool counted = argc == 2 || seeds != 0;
  if (command == "weather" && counted) return run_weather(seeds != 0 ? seeds : 4);
  if (command == "calm" && counted) return run_calm(seeds != 0 ? seeds : 10'000);
  if (command == "train" && argc == 3) return run_train(argv[2]);
  if (command == "bursts" && argc == 2) return run_bursts();
  if (command == "check" && argc == 2) return run_check();
  if (command == "compare" && argc == 2) {
    compare_policies();
    return 0;
  }
  std::fputs(usage, stderr);
  return 64;
}

} // namespace

int main(int argc, char** argv) {
  try {
    return run(argc, argv);
  } catch (const std::exception& e) {
    std::fprintf(stderr, "quorumd_timing: %s\n", e.what());
    return 1;
  }
}
