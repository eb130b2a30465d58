#include "tests/sim/arguments.hpp"
#include "tests/sim/corpus.hpp"
#include "tests/sim/guided.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

// Variations of runs, and sweeps that keep and vary new ones.
namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

/// The run of a printed command.
run_spec typed(const std::string& command) {
  std::istringstream in(command);
  std::vector<std::string> words;
  for (std::string word; in >> word;) words.push_back(word);
  REQUIRE(words.size() > 3);
  CHECK(words[1] == "sim"); // after ./dev
  std::vector<const char*> argv{"quorumd_sim"};
  for (std::size_t i = 2; i < words.size(); ++i) argv.push_back(words[i].c_str());
  arguments a;
  CHECK(parse(static_cast<int>(argv.size()), argv.data(), a).empty());
  return a.spec;
}

/// The plan of one seed with the faults of another, and a turn during the faults.
seeds varied() {
  seeds s(7);
  for (std::size_t part = 0; part < parts_of_plan; ++part) s.redraw(part, 12);
  CHECK(s.take("redraw", "faults:5,plan-log:3") == "");
  CHECK(s.take("turn", "1500:9") == "");
  return s;
}

/// The reported events of a run, with their times.
std::vector<std::pair<coro::time_point, std::string>> story(const seeds& s) {
  std::vector<std::pair<coro::time_point, std::string>> all;
  run_options o;
  o.tell = [&](coro::time_point at, const told& t) { all.emplace_back(at, t.text); };
  (void)run_seed({s, {}, {}}, o);
  return all;
}

} // namespace

TEST_CASE("the description of a run is a valid command line") {
  CHECK(seeds(17).text() == "17");
  CHECK(varied().text() == "7 --redraw plan-load:12,plan-members:12,plan-faults:12,plan-network:12,plan-workers:12,"
                           "plan-log:3,plan-rest:12,faults:5 --turn 1500:9");
  seeds s(7);
  CHECK(s.take("redraw", "plan:12,order:7") == "");
  CHECK(s.text() == "7 --redraw plan:12");
  CHECK(s.take("redraw", "client:3")->starts_with("'client:3' is no part and seed as clients:7; there are: plan, "));
  CHECK(s.take("redraw", "clients")->starts_with("'clients' is no part"));
  CHECK(s.take("turn", "12") == "'12' is no millisecond and number as 2500:7");
  CHECK_FALSE(s.take("skip", "1"));
}

// The same holds with repeated faults, as for --shrink and --skip.
TEST_CASE("the printed command of a variation gives the same trace") {
  const run_spec s{varied(), {}, {}};
  const run_result r = run_again(s);
  const run_spec again = typed(replay_command(s));
  CHECK(run_again(again).hash == r.hash);
  run_spec repeated = again;
  repeated.changed.without.numbers.insert(1'000'000);
  CHECK(run_again(repeated).hash == r.hash);
  CHECK(run_again({7, {}, {}}).hash != r.hash);
}

TEST_CASE("a run is unchanged until its turn") {
  seeds turned(3);
  turned.turn(2000, 1);
  const auto before = story(3);
  const auto after = story(turned);
  const auto at = std::mismatch(before.begin(), before.end(), after.begin(), after.end());
  REQUIRE(at.first != before.end());
  REQUIRE(at.second != after.end());
  CHECK(at.first - before.begin() > 10);
  CHECK(std::min(at.first->first, at.second->first) >= coro::time_point(1h + 2s));
}

TEST_CASE("a run is kept only if it reached something new") {
  corpus c;
  coverage::levels reached(coverage::things());
  reached[3] = 2;
  CHECK(c.add(1, reached, {{3, 2, 100}}));
  CHECK_FALSE(c.add(2, reached, {{3, 2, 50}})); // it ran in parallel with the first, and did not know its result
  reached[3] = 3;
  CHECK(c.add(3, reached, {{3, 3, 200}}));
  reached[3] = 1;
  CHECK_FALSE(c.add(4, reached, {}));
  CHECK(c.size() == 2);
  CHECK(c.known()[3] == 3);
  CHECK(c.levels_reached() == 3);
}

// With the maximum number of processes, in whatever order they end.
TEST_CASE("a guided sweep always gives the same result") {
  const auto sweep = [](unsigned jobs) {
    return sweep_guided({.first = 11, .runs_max = 14, .jobs = jobs, .quiet = true});
  };
  const guided_result one = sweep(1);
  const guided_result other = sweep(3);
  CHECK(one.runs == 14);
  CHECK(one.fresh < one.runs);
  CHECK(one.kept > 1);
  CHECK(one.hashes == other.hashes);
  CHECK(one.kept == other.kept);
}

TEST_CASE("mutant: a guided sweep reports each kind of failure once, with a run that repeats it") {
  const guided_result r =
      sweep_guided({.first = 1, .runs_max = 12, .jobs = 2, .mutant = "never-shorten", .quiet = true});
  REQUIRE_FALSE(r.failures.empty());
  const guided_failure& f = r.failures.front();
  CHECK(run_again(typed(replay_command(f.what))).complaint == f.why);
}

} // namespace quorumd::sim
