#include "tests/model/hotstuff/adversary.hpp"
#include "tests/model/hotstuff/twins.hpp"
#include "tests/support/bug_names.hpp"
#include "tests/support/planted_bug.hpp"

#include "tests/model/hotstuff/uplinks.hpp"
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

/// Checks bare HotStuff cores: see `usage`.
namespace {

using namespace quorumd;
using namespace quorumd::hotstuff::model;

constexpr const char* usage = R"(usage: quorumd_bare_cores COMMAND [--mutant NAME]
  twins-all PHASES              every Twins scenario of four members with so many phases
  twins FIRST LAST              drawn Twins scenarios of four to seven members
  games FIRST LAST              random games of a member that sends anything
  uplinks FIRST LAST            large batches behind narrow uplinks, with a member that withholds them
  explore EPOCHS VIEWS STEPS [restarts] [pairs]
                                every game within these bounds
  mutants SEEDS                 each planted bug of the core must be found within so many seeds
)";

using trial = std::function<void(std::uint64_t)>;

void twins(std::uint64_t seed) {
  run(drawn(seed));
}

/// The first violation, with its number; empty if there is none.
std::string search(const char* name, const trial& t, std::uint64_t first, std::uint64_t last) {
  for (std::uint64_t number = first; number <= last; ++number) try {
      t(number);
    } catch (const violation& v) {
      return std::string(name) + " " + std::to_string(number) + ": " + v.what();
    }
  return {};
}

int sweep(const char* name, const trial& t, std::uint64_t first, std::uint64_t last) {
  const auto begun = std::chrono::steady_clock::now();
  if (const std::string found = search(name, t, first, last); !found.empty()) throw violation(found);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  const std::uint64_t count = last - first + 1;
  std::cout << count << " runs without a fault, "
            << static_cast<std::uint64_t>(static_cast<double>(count) / took.count()) << " a second\n";
  return 0;
}

int find_mutants(std::uint64_t seeds) {
  constexpr std::uint64_t stride = 100;
  int missed = 0;
  for (auto b = static_cast<std::uint8_t>(bug::sign_without_round); b <= static_cast<std::uint8_t>(bug::foreign_caller);
       ++b) {
    const planted_bug plant{bug(b)};
    std::string found;
    for (std::uint64_t first = 1; first <= seeds && found.empty(); first += stride) {
      found = search("twins", twins, first, first + stride - 1);
      if (found.empty()) found = search("games", play_at_random, first, first + stride - 1);
      if (found.empty() && first == 1) found = search("uplinks", play_behind_uplinks, first, stride);
    }
    std::cout << test::name_of(bug(b)) << ": " << (found.empty() ? "NOT FOUND" : found) << '\n';
    missed += found.empty() ? 1 : 0;
  }
  return missed == 0 ? 0 : 1;
}

int carry_out(const std::vector<std::string>& words) {
  const auto number = [&](std::size_t at) { return std::stoull(words.at(at)); };
  const auto says = [&](const char* word) { return std::ranges::count(words, word) != 0; };
  const std::string& command = words.at(0);
  if (command == "twins") return sweep("twins", twins, number(1), number(2));
  if (command == "games") return sweep("games", play_at_random, number(1), number(2));
  if (command == "uplinks") return sweep("uplinks", play_behind_uplinks, number(1), number(2));
  if (command == "mutants") return find_mutants(number(1));
  if (command == "twins-all")
    return sweep(
        "scenario", [&](std::uint64_t n) { run(enumerated(number(1), n)); }, 0, enumerated_count(number(1)) - 1);
  if (command != "explore") throw std::invalid_argument(command);
  std::cout << explore({.epochs = number(1),
                        .views = number(2),
                        .steps = number(3),
                        .restarts = says("restarts"),
                        .in_pairs = says("pairs")})
            << " states without a fault\n";
  return 0;
}

} // namespace

int main(int argc, char** argv) try {
  std::vector<std::string> words(argv + 1, argv + argc);
  std::optional<planted_bug> plant;
  if (words.size() > 2 && words[words.size() - 2] == "--mutant") {
    const std::optional<bug> named = test::bug_named(words.back());
    if (!named) throw std::invalid_argument(words.back());
    plant.emplace(*named);
    words.resize(words.size() - 2);
  }
  return carry_out(words);
} catch (const violation& v) {
  std::cout << "FAILED: " << v.what() << '\n';
  return 1;
} catch (const std::logic_error&) {
  std::cerr << usage;
  return 2;
}
