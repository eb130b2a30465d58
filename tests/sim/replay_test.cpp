#include "tests/sim/arguments.hpp"
#include "tests/sim/explain.hpp"
#include "tests/sim/fault_script.hpp"
#include "tests/sim/shrink.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

// Runs that are repeated with parts left out, shrunk, or described as a story.
namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t time_width = 8; ///< as in "3600.131"

/// Leaves out a fault number that no run reaches. So the faults are repeated completely.
overrides nothing_left_out() {
  overrides o;
  o.without.numbers.insert(1'000'000);
  return o;
}

std::string wrong_in(std::vector<const char*> words) {
  words.insert(words.begin(), "quorumd_sim");
  arguments a;
  return parse(static_cast<int>(words.size()), words.data(), a);
}

bool any_has(const std::vector<std::string>& lines, const std::string& what) {
  return std::any_of(lines.begin(), lines.end(), [&](const std::string& l) { return l.contains(what); });
}

operation put(std::uint64_t id, const std::string& key, std::uint64_t revision) {
  operation o;
  o.id = id;
  o.what = operation::kind::write;
  o.then = {{action::kind::put, key, {}, "v", 0}};
  o.asked_at = coro::time_point(std::chrono::seconds(id));
  o.answered_at = o.asked_at + 10ms;
  o.returned = id;
  o.revision = revision;
  return o;
}

std::vector<std::uint64_t> ids(const std::vector<operation>& all) {
  std::vector<std::uint64_t> out;
  for (const operation& o : all) out.push_back(o.id);
  return out;
}

} // namespace

// The faults happen at the same moments at the same nodes, with and without changes of members.
TEST_CASE("a run with repeated faults equals the original run") {
  for (const std::uint64_t seed : {1, 2, 4, 12, 22}) // some change members, some crash candidates
  {
    CAPTURE(seed);
    const run_result drawn = run_again({seed, {}, {}});
    const run_result repeated = run_again({seed, {}, nothing_left_out()});
    CHECK(drawn.complaint.empty());
    CHECK(repeated.hash == drawn.hash);
    CHECK(repeated.events == drawn.events);
  }
}

// Without one fault the run is different, but later faults keep their moments.
TEST_CASE("leaving out a fault does not move the others") {
  const auto faults_told = [](const overrides& o) {
    std::vector<std::pair<coro::time_point, std::uint64_t>> all;
    run_options options;
    options.tell = [&](coro::time_point at, const told& t) {
      if (t.fault != 0 && t.of != told::topic::member && (all.empty() || all.back().second != t.fault))
        all.emplace_back(at, t.fault);
    };
    (void)run_again({3, {}, o}, options);
    return all;
  };
  const auto whole = faults_told(nothing_left_out());
  REQUIRE(whole.size() > 4);
  const std::uint64_t left_out = whole[1].second;
  overrides o;
  o.without.numbers.insert(left_out);
  const auto less = faults_told(o);
  CHECK(less.size() > whole.size() / 2);
  for (const auto& [at, number] : less) {
    CHECK(number != left_out);
    for (const auto& [before, same] : whole) {
      if (same != number) continue;
      CHECK(at - before < 1ms); // a handler may be running at that moment
      CHECK(before - at < 1ms);
    }
  }
}

// A printed command is a valid command line.
TEST_CASE("overrides are written as valid options") {
  overrides o;
  CHECK_FALSE(o.any());
  CHECK(o.text().empty());
  CHECK(o.take("without", "crash,flips,one-way") == "");
  CHECK(o.take("plain", "workers,costs") == "");
  CHECK(o.take("skip", "9,3-5,4,11") == "");
  CHECK(o.take("clients", "2") == "");
  CHECK(o.take("nodes", "3") == "");
  CHECK(o.take("trouble-ms", "900") == "");
  CHECK_FALSE(o.take("seeds", "1"));
  CHECK(o.text() ==
        " --without flips,crash,one-way --plain costs,workers --nodes 3 --clients 2 --trouble-ms 900 --skip 3-5,9,11");
  plan p;
  p.flips_a_start = 2;
  p.load.session_clients = 4;
  p.log_worker.most = 1s;
  o.apply(p);
  CHECK(p.flips_a_start == 0);
  CHECK(p.load.clients == 2);
  CHECK(p.load.session_clients == 2);
  CHECK(p.trouble == 900ms);
  CHECK(p.log_worker.most == plan().log_worker.most);
}

TEST_CASE("the error for a wrong argument names it") {
  CHECK(wrong_in({"--seed", "7", "--skip", "3,5"}).empty());
  CHECK(wrong_in({"--minutes", "0.5", "--from", "3", "--mutant", "join-anywhere"}).empty());
  CHECK(wrong_in({}).contains("--seed"));
  CHECK(wrong_in({"--seed", "x"}) == "--seed: 'x' is not a seed");
  CHECK(wrong_in({"--seed"}) == "--seed needs a value");
  CHECK(wrong_in({"--sed", "1"}) == "unknown: '--sed'");
  CHECK(wrong_in({"--seed", "1", "--explain", "2"}) == "--explain: only one task is possible");
  CHECK(wrong_in({"--seed", "1", "--without", "crash,crsh"}).starts_with("--without: 'crsh' is not one of: crash, "));
  CHECK(wrong_in({"--seed", "1", "--plain", "clients"}).starts_with("--plain: 'clients' is not one of: "));
  CHECK(wrong_in({"--seed", "1", "--skip", "3,7-5"}).starts_with("--skip: '7-5' is not the number of a fault"));
  CHECK(wrong_in({"--seed", "1", "--skip", "0"}).starts_with("--skip: '0'"));
  CHECK(wrong_in({"--seed", "1", "--nodes", "8"}) == "--nodes: '8' is not a number from 1 to 7");
  CHECK(wrong_in({"--seeds", "5..1"}).starts_with("--seeds: '5..1'"));
  CHECK(wrong_in({"--seeds", "1..5", "--clients", "1"}).contains("--clients 1"));
  CHECK(wrong_in({"--seed", "1", "--from", "1"}) == "--from needs --minutes");
  CHECK(wrong_in({"--minutes", "-1"}) == "--minutes: '-1' is not a number of minutes");
  CHECK(wrong_in({"--seed", "1", "--mutant", "m"}).starts_with("--mutant: unknown mutant 'm'"));
}

TEST_CASE("complaints that differ only in numbers and operations are of one kind") {
  CHECK(kind_of_complaint("n3 lost the leadership of a calm cluster") == "n# lost the leadership of a calm cluster");
  CHECK(kind_of_complaint("two writes created one revision: operation 12 of client 3 (write, ok") ==
        kind_of_complaint("two writes created one revision: operation 7 of client 11 (write, unknown"));
  CHECK(kind_of_complaint("n1 is not up") != kind_of_complaint("n1 has not applied its log"));
}

// The number of faults that a failure needs depends on the seed. But the result must need each fault that it has.
TEST_CASE("mutant: a failing run shrinks to a minimal one that fails in the same way") {
  // The run has a process of its own, because a broken invariant would end this one.
  const auto complaint_of = [](const run_spec& s) {
    return shrink({.from = s, .runs_max = 1, .quiet = true}).complaint;
  };
  shrink_result r;
  for (std::uint64_t seed = 1; seed <= 100 && r.complaint.empty(); ++seed) {
    const run_spec spec{seed, "vote-without-log", {}};
    const std::string complaint = complaint_of(spec);
    if (complaint.empty() || complaint.contains("broken invariant")) continue;
    CHECK_FALSE(shrink({.from = spec, .runs_max = 2, .quiet = true}).is_minimal);
    r = shrink({.from = spec, .jobs = 2, .runs_max = UINT64_MAX, .quiet = true});
  }
  REQUIRE_FALSE(r.complaint.empty());
  CHECK(r.is_minimal);
  const run_result again = run_again(r.smallest);
  CHECK(kind_of_complaint(again.complaint) == kind_of_complaint(r.complaint));
  CHECK(again.complaint == r.still);

  const fault_script script({}, r.smallest.changed.without);
  std::size_t needed = 0;
  for (const fault& f : faults_of(r.smallest.seed, r.smallest.mutant)) {
    if (f.number == 0 || script.leaves_out(f)) continue;
    CAPTURE(f.number);
    run_spec smaller = r.smallest;
    smaller.changed.without.numbers.insert(f.number);
    CHECK(kind_of_complaint(complaint_of(smaller)) != kind_of_complaint(r.complaint));
    ++needed;
  }
  CHECK(needed == r.after.faults);
}

TEST_CASE("a run without a failure is not shrunk") {
  const shrink_result r = shrink({.from = {1, {}, {}}, .quiet = true});
  CHECK(r.complaint.empty());
  CHECK(r.runs == 1);
}

// The story names the leaders, and each fault with its number.
TEST_CASE("a story names the leaders and the faults of a run") {
  const explanation e = explain({1, {}, {}});
  CHECK(e.complaint.empty());
  CHECK(e.lines.size() < 120);
  CHECK(any_has(e.lines, " leads term "));
  CHECK(any_has(e.lines, "(fault 1)"));
  CHECK(any_has(e.lines, "all faults are healed"));
  CHECK(any_has(e.lines, "to the end")); // a leader that leads until the end
  const auto timed_end = e.lines.end() - (e.lines.back().starts_with("(and ") ? 1 : 0);
  CHECK(std::is_sorted(e.lines.begin(), timed_end, [](const std::string& a, const std::string& b) {
    return a.substr(0, time_width) < b.substr(0, time_width);
  }));
}

TEST_CASE("mutant: the story of a failed run ends with the state of all nodes and the operations concerned") {
  explanation e;
  std::size_t named = std::string::npos; // the position where the complaint names an operation
  for (std::uint64_t seed = 1; seed <= 100 && named == std::string::npos; ++seed) {
    e = explain({seed, "read-without-round", {}});
    named = e.complaint.find("operation ");
  }
  REQUIRE(named != std::string::npos);
  CHECK(any_has(e.lines, "WRONG: " + e.complaint));
  CHECK(any_has(e.lines, " stands at "));
  for (const std::string node : {"n1", "n2", "n3"}) {
    CAPTURE(node);
    CHECK((any_has(e.lines, node + " stands at ") || any_has(e.lines, node + " is not up")));
  }
  const std::string operation = e.complaint.substr(named, e.complaint.find(" (", named) - named);
  CHECK(any_has(e.lines, "  " + operation + " ("));
}

TEST_CASE("a complaint concerns the operations that it names, otherwise the latest ones") {
  std::vector<operation> history;
  for (std::uint64_t i = 1; i <= 20; ++i) history.push_back(put(i, "k" + std::to_string(i % 4), 100 + i));
  const coro::time_point end(20s);
  CHECK(ids(concerned(history, "operation 9 of client 2 put k1=v", end, 3)) == std::vector<std::uint64_t>{5, 9, 13});
  CHECK(ids(concerned(history, "revision 104 was made twice", end, 3)) == std::vector<std::uint64_t>{3, 4});
  CHECK(ids(concerned(history, "n1 lost the leadership", end, 9)) == std::vector<std::uint64_t>{19, 20});
}

} // namespace quorumd::sim
