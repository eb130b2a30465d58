#include "tests/model/apart.hpp"
#include "tests/model/explore.hpp"
#include "tests/model/words.hpp"
#include "tests/support/bug_names.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <csignal>

using namespace quorumd;
using namespace quorumd::model;

namespace {

outcome explore(const bounds& b) {
  outcome o = explorer(b).go();
  MESSAGE(o.states, " states, ", o.together, " of all nodes together, ", o.transitions, " transitions, depth ", o.depth,
          ", ", o.node_states, " states of single nodes, ", o.node_steps, " steps of the core");
  std::string path;
  for (const std::string& line : o.path) path += "\n" + line;
  INFO(path);
  CHECK(o.broken == "");
  return o;
}

// --- for the process that explores with a deliberate bug
int report_to = -1;
explorer* exploring = nullptr;

void report(const std::string& what, const std::vector<std::string>& path) {
  std::string text = what;
  for (const std::string& line : path) text += "\n" + line;
  (void)!::write(report_to, text.data(), text.size());
}

void aborted(int) {
  report("the core broke an invariant", exploring->path_to_current());
  ::_exit(1);
}

/// The violation that an exploration with the bug finds, and the path to it. Empty if there is none.
std::string found(bounds b, bug m) {
  require_mutants();
  b.planted = m;
  return apart([&b](int out) {
    report_to = out;
    explorer e(b);
    exploring = &e;
    (void)std::signal(SIGABRT, aborted);
    const outcome o = e.go();
    if (!o.broken.empty()) report(o.broken, o.path);
  });
}

void check_found(const bounds& b, bug m, const std::string& broken) {
  const std::string text = found(b, m);
  MESSAGE(quorumd::test::name_of(m), ": ", text);
  CHECK_MESSAGE(text.starts_with(broken), quorumd::test::name_of(m));
  CHECK(text.contains("\n1. node "));
}

} // namespace

// Everything that three nodes can do in two terms within small limits, with lost and repeated messages in any order.
// `./dev explore` explores more states than there is time for here.
TEST_CASE("explore: three nodes keep all invariants while a disk is slow") {
  CHECK(explore({.terms = 2, .timeouts = 2, .slow_disks = 1, .entries = 0, .crashes = 0}).exhausted);
}
TEST_CASE("explore: three nodes keep all invariants through a crash") {
  CHECK(explore({.terms = 2, .timeouts = 2, .slow_disks = 0, .entries = 0, .crashes = 1}).exhausted);
}
TEST_CASE("explore: three nodes keep all invariants with a command in two terms") {
  CHECK(explore({.terms = 2, .timeouts = 2, .slow_disks = 0, .entries = 1, .crashes = 0, .duplicates = 0}).exhausted);
}
TEST_CASE("explore: three nodes keep all invariants with a crash, a slow disk and a snapshot in one term") {
  CHECK(explore({.terms = 2, .timeouts = 1, .slow_disks = 1, .entries = 1, .crashes = 1, .compactions = 1}).exhausted);
}
TEST_CASE("explore: two nodes keep all invariants with a crash, a slow disk and a command in two terms") {
  CHECK(explore({.nodes = 2, .terms = 2, .timeouts = 3, .slow_disks = 1, .entries = 1, .crashes = 1}).exhausted);
}
TEST_CASE("explore: pre-votes are requested and granted in any order") {
  CHECK(explore({.nodes = 2, .timeouts = 3, .slow_disks = 1, .entries = 0, .crashes = 0, .pre_votes = true}).exhausted);
}

// Thesis §4.3: the joint configuration, with elections at any moment of the change.
TEST_CASE("explore: a voter is removed") {
  CHECK(explore({.target = {1, 2}, .timeouts = 1, .slow_disks = 0, .entries = 0, .crashes = 1, .duplicates = 0})
            .exhausted);
}
TEST_CASE("explore: a voter is added while another node campaigns") {
  CHECK(explore({.voters = {1, 2}, .target = {1, 2, 3}, .timeouts = 2, .slow_disks = 0, .entries = 0, .crashes = 0})
            .exhausted);
}
TEST_CASE("explore: a voter replaces another one") {
  CHECK(explore({.voters = {1, 2}, .target = {2, 3}, .timeouts = 2, .slow_disks = 1, .entries = 0, .crashes = 0})
            .exhausted);
}

// If every message may be repeated, the omitted orders lead to exactly the same states.
TEST_CASE("explore: the reduction omits orders, but no states") {
  bounds b{.terms = 2, .timeouts = 2, .slow_disks = 0, .entries = 0, .crashes = 0};
  const outcome reduced = explore(b);
  b.reduce = false;
  const outcome all = explore(b);
  CHECK(reduced.exhausted);
  CHECK(all.exhausted);
  CHECK(reduced.states == all.states);
  CHECK(reduced.transitions < all.transitions);
}

// If each message arrives once, the states of all nodes together are the same, including the history that the
// invariants need.
TEST_CASE("explore: the reduction omits no state of all nodes together if messages arrive once") {
  bounds b{.terms = 2, .timeouts = 1, .slow_disks = 1, .entries = 1, .crashes = 1, .duplicates = 0};
  const outcome reduced = explore(b);
  b.reduce = false;
  const outcome all = explore(b);
  CHECK(reduced.exhausted);
  CHECK(all.exhausted);
  CHECK(reduced.together == all.together);
  CHECK(reduced.transitions < all.transitions);
}

// The description of a state must determine the node's behaviour. Otherwise different states would count as equal.
TEST_CASE("explore: nodes with equal states behave equally") {
  bounds b{.timeouts = 2, .slow_disks = 1, .entries = 1, .crashes = 1, .beats = 1, .compactions = 1};
  b.states_max = 300000;
  b.compare = true;
  (void)explore(b);
  b.voters = {1, 2};
  b.target = {2, 3};
  (void)explore(b);
}

TEST_CASE("explore: it reports when it has not explored everything") {
  const outcome o = explore({.states_max = 1000});
  CHECK(!o.exhausted);
  CHECK(o.states == 1000);
}

// Breadth first, the first violation is near the start, so its path is short enough to read.
TEST_CASE("mutant: explore: deliberate bugs are found, with the path to them") {
  const bounds b{.timeouts = 2, .slow_disks = 0, .entries = 0, .crashes = 0, .beats = 1};
  check_found(b, bug::two_votes_a_term, "one vote in a term");
  check_found(b, bug::vote_without_log, "leader completeness");
  check_found(b, bug::ack_before_sync, "entries are acknowledged before they are durable");
  check_found(b, bug::vote_request_before_sync, "votes are requested before the node's own vote is durable");
  check_found(b, bug::commit_beyond_match, "state machine safety");
}
TEST_CASE("mutant: explore: deliberate bugs of membership are found, with the path to them") {
  const bounds b{.target = {1}, .timeouts = 2, .slow_disks = 0, .entries = 0, .crashes = 0};
  check_found(b, bug::change_in_one_step, "leader completeness");
  check_found(b, bug::new_majority_alone, "leader completeness");
}
