#include "harness.hpp"

#include <doctest/doctest.h>

#include <csignal>
#include <sys/wait.h>
#include <unistd.h>

namespace flow_test {

using namespace quorumd;
using namespace quorumd::raft;
using namespace quorumd::raft::test;

namespace {

using state_of = decltype(peer_progress::state);

// A leader of three nodes in term 1. Follower 2 replicates, and follower 3 has never answered.
struct flowing : subject {
  explicit flowing(options o)
      : subject(o, state_with(3)) {
    win(3);
    c.step(id(2), accepted(1, 1));
    settle();
  }
  bool propose(std::string_view text) {
    std::vector<proposal> batch;
    batch.push_back(make_proposal(text));
    return c.propose(batch).has_value();
  }
  // The appends that leave for the follower now.
  std::vector<append_request> appends_to(std::uint64_t n) {
    std::vector<append_request> found;
    for (auto& [to, m] : all_of<append_request>(settle()))
      if (to == id(n)) found.push_back(m);
    return found;
  }
};

constexpr std::size_t one_entry = entry_encoded_bytes(8);

} // namespace

// Appends above the window wait for acknowledgements.
TEST_CASE("case 82: a limit on messages pauses and resumes") {
  options o = options_of(1);
  o.append_bytes_max = one_entry;
  o.inflight_appends_max = 3;
  flowing s(o);
  for (int i = 0; i < 10; ++i) REQUIRE(s.propose("12345678"));
  CHECK(s.appends_to(2).size() == 3);
  s.c.step(id(2), accepted(1, 2));
  auto more = s.appends_to(2);
  REQUIRE(more.size() == 1);
  CHECK(more[0].entries[0].index() == log_index(5));
  s.c.step(id(2), accepted(1, 5));
  CHECK(s.appends_to(2).size() == 3);
}

TEST_CASE("a leader that holds its notices tells the commit with the next append, or when it lets go") {
  flowing s(options_of(1));
  s.c.hold_notices(true);
  for (const std::uint64_t index : {2U, 3U}) {
    REQUIRE(s.propose("12345678"));
    CHECK(s.appends_to(2).at(0).commit == log_index(index - 1));
    s.c.step(id(2), accepted(1, index));
    CHECK(all_of<heartbeat>(s.settle()).empty());
    REQUIRE(s.c.commit() == log_index(index));
  }
  s.c.hold_notices(false);
  REQUIRE(s.c.has_ready());
  CHECK(all_of<heartbeat>(s.settle()).at(0).second.commit == log_index(3));
}

TEST_CASE("a leader keeps applied entries in memory only while a follower lacks them") {
  flowing s(options_of(1));
  s.c.applied(s.c.commit());
  constexpr std::size_t mebibyte = std::size_t{1} << 20;
  const auto write = [&](std::initializer_list<std::uint64_t> followers) {
    REQUIRE(s.propose(std::string(mebibyte / 16, 'v')));
    s.settle();
    for (const std::uint64_t n : followers) s.c.step(id(n), accepted(1, s.c.last_index().value()));
    s.settle();
    s.c.applied(s.c.commit());
  };
  for (int i = 0; i < 32; ++i) write({2});
  CHECK(s.c.cached_bytes() > 2 * mebibyte);
  write({2, 3});
  CHECK(s.c.cached_bytes() < mebibyte / 2);
}

// The same for bytes. An append holds as many entries as fit, and at least one.
TEST_CASE("case 82: a limit on bytes pauses and resumes") {
  options o = options_of(1);
  o.append_bytes_max = 3 * one_entry;
  o.inflight_bytes_max = 6 * one_entry;
  flowing s(o);
  for (int i = 0; i < 10; ++i) REQUIRE(s.propose("12345678"));
  auto sent = s.appends_to(2);
  REQUIRE(sent.size() == 2);
  CHECK(sent[0].entries.size() == 3);
  CHECK(sent[1].prev_index == log_index(4));
  s.c.step(id(2), accepted(1, 4));
  CHECK(s.appends_to(2).size() == 1);
  s.c.step(id(2), accepted(1, 10));
  REQUIRE(s.propose(std::string(10 * one_entry, 'x')));
  REQUIRE(s.propose("12345678"));
  sent = s.appends_to(2);
  REQUIRE(sent.size() == 2); // the tenth entry, then the large one alone; the window is full after that
  CHECK(sent[1].entries.size() == 1);
  CHECK(sent[1].entries[0].payload().size() == 10 * one_entry);
}

// A batch is accepted as a whole or not at all. A batch above the limit passes if nothing else waits.
TEST_CASE("case 82: a limit on uncommitted entries refuses proposals") {
  options o = options_of(1);
  o.uncommitted_bytes_max = 3 * one_entry;
  flowing s(o);
  for (int i = 0; i < 3; ++i) REQUIRE(s.propose("12345678"));
  std::vector<proposal> batch;
  batch.push_back(make_proposal("refused"));
  const auto refused = s.c.propose(batch);
  REQUIRE(refused.has_error());
  CHECK(refused.error() == propose_error::too_much);
  CHECK(s.c.last_index() == log_index(4));
  s.settle();
  s.c.step(id(2), accepted(1, 2));
  CHECK(s.c.propose(batch).has_value());
  s.settle();
  s.c.step(id(2), accepted(1, 5));
  REQUIRE(s.c.commit() == log_index(5));
  CHECK(s.propose(std::string(10 * one_entry, 'x')));
  CHECK_FALSE(s.propose("12345678"));
}

// A follower that answers no appends gets one append for each answered heartbeat, and none without answers.
TEST_CASE("case 82: one probe a heartbeat; unreachable returns to probing") {
  flowing s(options_of(1));
  REQUIRE(s.propose("a"));
  CHECK(s.appends_to(3).empty()); // its first probe is unanswered
  s.tick(5);
  CHECK(s.appends_to(3).empty());
  s.c.step(id(3), heartbeat_response{.term = term(1), .round = 0});
  s.c.step(id(3), heartbeat_response{.term = term(1), .round = 0});
  CHECK(s.appends_to(3).size() == 1);
  s.c.step(id(3), heartbeat_response{.term = term(1), .round = 0});
  CHECK(s.appends_to(3).empty());

  s.c.unreachable(id(2));
  CHECK(s.c.progress()[0].state == state_of::probe);
  const auto probes = s.appends_to(2);
  REQUIRE(probes.size() == 1);
  CHECK(probes[0].prev_index == log_index(1)); // the acknowledged index
  s.c.unreachable(id(2));
  CHECK(s.appends_to(2).empty());
}

// On a slow line heartbeats overtake a large append. The append must not be sent again with each of them, or it never
// arrives.
TEST_CASE("case 82: a probe that is sent again carries little") {
  flowing s(options_of(1));
  REQUIRE(s.propose(std::string(2000, 'a')));
  s.c.unreachable(id(2));
  auto probes = s.appends_to(2);
  REQUIRE(probes.size() == 1);
  CHECK(probes[0].entries.size() == 1);
  for (int i = 0; i < 3; ++i) {
    s.tick(5);
    s.settle();
    s.c.step(id(2), heartbeat_response{.term = term(1), .round = 0});
    probes = s.appends_to(2);
    REQUIRE(probes.size() == 1);
    CHECK(probes[0].prev_index == log_index(1));
    CHECK(probes[0].entries.empty());
  }
  s.c.step(id(2), accepted(1, 1)); // the first probe was lost, so its entries leave at once
  probes = s.appends_to(2);
  REQUIRE(probes.size() == 1);
  CHECK(probes[0].entries.size() == 1);
}

// An append was lost, and no later one would be refused. The answer to the next heartbeat triggers a repetition.
TEST_CASE("case 82: a lost append is noticed by the next heartbeat") {
  cluster c(3);
  c.elect(1);
  c.drop = [](const envelope& e) { return e.to == id(3) && std::holds_alternative<append_request>(e.message); };
  CHECK(c.propose(1, "a"));
  c.settle();
  c.drop = {};
  CHECK(c[3].last_index() == log_index(1));
  c.run(11);
  CHECK(c.at(3).commands == std::vector<std::string>{"a"});
}

// Appends and their answers replace heartbeats. If an answer is missing, a heartbeat asks for it in time.
TEST_CASE("case 82: heartbeats are left out while appends flow, and come back when one gets lost") {
  const options o = options_of(1);
  flowing s(o);
  std::uint64_t last = 1;
  std::size_t sent = 0;
  std::size_t unheard = 0; // to the follower that never answers
  for (std::uint32_t t = 0; t < 20 * o.heartbeat_ticks; ++t) {
    s.c.step(id(3), heartbeat_response{.term = term(1), .round = 0, .sent_us = 0, .promise_us = 0});
    CHECK(s.propose("x"));
    const std::vector<outgoing> out = s.settle();
    s.c.step(id(2), accepted(1, ++last));
    s.c.tick();
    for (const auto& [to, m] : all_of<heartbeat>(s.settle())) (to == id(2) ? sent : unheard) += m.is_notice ? 0 : 1;
  }
  CHECK(sent == 0);
  CHECK(unheard == 20);

  CHECK(s.propose("lost"));
  s.settle();
  for (std::uint32_t t = 0; t < 2 * o.heartbeat_ticks; ++t) {
    s.c.tick();
    for (const auto& [to, m] : all_of<heartbeat>(s.settle())) sent += to == id(2) && !m.is_notice ? 1 : 0;
  }
  CHECK(sent >= 1);
  s.c.step(id(2), heartbeat_response{.term = term(1), .round = 0, .sent_us = 0, .promise_us = 0});
  CHECK(s.appends_to(2).size() == 1); // a probe for the lost append
}

// Only heartbeats renew promises for read leases.
TEST_CASE("heartbeats are always sent if reads have leases") {
  options o = options_of(1);
  o.lease_ticks = 2 * o.heartbeat_ticks + 1;
  flowing s(o);
  std::size_t sent = 0;
  for (std::uint32_t t = 0; t < 5 * o.heartbeat_ticks; ++t) {
    CHECK(s.propose("x"));
    s.settle();
    s.c.step(id(2), accepted(1, t + 2));
    s.c.tick();
    for (const auto& [to, m] : all_of<heartbeat>(s.settle())) sent += to == id(2) && !m.is_notice ? 1 : 0;
  }
  CHECK(sent == 5);
}

// No appends are queued for a full stream. Heartbeats continue.
TEST_CASE("case 82: a stream without room gets no appends until it has some") {
  flowing s(options_of(1));
  s.c.set_writable(id(2), false);
  REQUIRE(s.propose("a"));
  CHECK(s.appends_to(2).empty());
  s.tick(5);
  CHECK(all_of<heartbeat>(s.settle()).size() == 2);
  s.c.set_writable(id(2), true);
  CHECK(s.appends_to(2).size() == 1);
}

// Entries that left the cache are loaded from the log in parts, for followers and for the state machine.
TEST_CASE("entries beyond the cache are loaded") {
  cluster c(3, [](options& o) { o.cache_bytes_max = 1; });
  c.elect(1);
  c.isolate(3);
  for (int i = 0; i < 40; ++i) REQUIRE(c.propose(1, std::to_string(i)));
  c.settle();
  CHECK(c.loads == 0);
  c[1].unreachable(id(3));
  c.heal();
  c.run(20);
  CHECK(c.at(3).commands.size() == 40);
  CHECK(c.loads > 0);
  c.loads = 0;
  c.crash(2);
  c.restart(2); // it knows the commit index, and its state machine is empty
  c.run(20);
  CHECK(c.at(2).commands == c.at(1).commands);
  CHECK(c.loads > 0);
}

// The node's disk keeps up, but its state machine is still at the first entries.
TEST_CASE("entries that wait to be applied stay in memory only up to a limit") {
  options o = options_of(2);
  o.cache_bytes_max = 1000;
  o.backlog_bytes_max = 100'000;
  subject s(o, state_with(3));
  const std::vector<std::byte> payload(10'000);
  std::vector<log_index> applied;
  const auto apply = [&] {
    for (const entry& e : s.out.committed) applied.push_back(e.index());
    if (!s.out.committed.empty()) s.c.applied(applied.back());
  };
  for (std::uint64_t i = 1; i <= 100; ++i) {
    append_request m{.term = term(1),
                     .prev_index = log_index(i - 1),
                     .prev_term = term(i == 1 ? 0 : 1),
                     .commit = log_index(i - 1),
                     .round = 0,
                     .entries = {}};
    m.entries.push_back(entry::make(o.group, term(1), log_index(i), entry_kind::command, payload));
    s.c.step(id(1), std::move(m));
    s.take();
    for (const entry& e : s.out.committed) applied.push_back(e.index()); // handed out and not applied yet
    if (s.out.number) s.c.persisted(s.out.number);
    CHECK(s.c.cached_bytes() <= o.backlog_bytes_max);
  }
  REQUIRE(applied.size() < 5);
  s.c.applied(applied.back());
  while (s.c.has_ready()) {
    s.take();
    apply();
    for (const load_request& l : std::vector<load_request>(s.out.loads)) {
      std::vector<entry> read;
      for (log_index i = l.first; i <= l.last && read.size() < 7; i = i.next())
        read.push_back(entry::make(o.group, term(1), i, entry_kind::command, payload));
      s.c.loaded(l.ticket, std::move(read));
    }
  }
  REQUIRE(applied.size() == 99);
  for (std::uint64_t i = 1; i <= 99; ++i) CHECK(applied[i - 1] == log_index(i));
  CHECK(s.c.cached_bytes() <= o.backlog_bytes_max);
}

// The answer belongs to a cancelled request.
TEST_CASE("a load with a stale ticket is ignored") {
  subject s(options_of(1), state_with(3, {1, 1, 1}, 1, 3));
  s.take();
  REQUIRE(s.out.loads.size() == 1);
  CHECK(s.out.loads[0].first == log_index(1));
  CHECK(s.out.loads[0].last == log_index(3));
  const std::uint64_t ticket = s.out.loads[0].ticket;
  CHECK_FALSE(s.c.has_ready());
  s.c.loaded(ticket + 1, make_entries(1, {1, 1, 1}));
  CHECK_FALSE(s.c.has_ready());
  s.c.loaded(ticket, make_entries(1, {1, 1}));
  s.c.loaded(ticket, make_entries(1, {1, 1, 1}));
  s.take();
  CHECK(s.out.committed.size() == 2);
  REQUIRE(s.out.loads.size() == 1); // only the missing entries
  CHECK(s.out.loads[0].first == log_index(3));
  CHECK(s.out.loads[0].ticket != ticket);
}

// The output and its appends reuse their memory.
TEST_CASE("an output keeps its memory when it is filled again") {
  flowing s(options_of(1));
  REQUIRE(s.propose("a"));
  s.take();
  REQUIRE(all_of<append_request>(s.out.messages).size() == 1);
  const std::size_t capacity = s.out.messages.capacity();
  s.out.clear();
  CHECK(s.out.empty());
  CHECK(s.out.messages.capacity() == capacity);
  CHECK(s.out.recycled.size() >= 1);
  const std::size_t kept = s.out.recycled.size();
  REQUIRE(s.propose("b"));
  s.c.take(s.out);
  CHECK(s.out.recycled.size() == kept - 1);
}

// The vote was durable before it was sent.
TEST_CASE("case 83: the vote survives a restart") {
  cluster c(3);
  c[2].step(id(1),
            vote_request{.term = term(4), .last_index = {}, .last_term = {}, .pre_vote = false, .transfer = false});
  c.pump(2);
  c.persist_one(2);
  c.crash(2);
  c.restart(2);
  CHECK(c[2].hard() == hard_state{term(4), id(1)});
  c[2].step(id(3),
            vote_request{.term = term(4), .last_index = {}, .last_term = {}, .pre_vote = false, .transfer = false});
  c.pump(2);
  REQUIRE_FALSE(c.bag.empty());
  const auto* refusal = std::get_if<vote_response>(&c.bag.back().message);
  REQUIRE(refusal != nullptr);
  CHECK_FALSE(refusal->granted);
}

// Acknowledged entries are missing. The message names them, and the core does not start.
TEST_CASE("case 83: a commit beyond the last entry refuses to start with a diagnosis") {
  initial_state s = state_with(3, {1, 1});
  CHECK_FALSE(validate(s));
  s.commit = log_index(3);
  const auto error = validate(s);
  REQUIRE(error);
  CHECK(*error ==
        "index 3 is known to be committed, but the log ends at index 2: acknowledged entries are missing from "
        "this log");
  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    (void)std::signal(SIGABRT, SIG_DFL);
    (void)std::freopen("/dev/null", "w", stderr);
    core c(options_of(1), s);
    ::_exit(0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(WIFSIGNALED(status));
}

// Sound recovery yields none of these states.
TEST_CASE("case 83: other impossible states are named") {
  const auto broken = [](auto change) {
    initial_state s = state_with(3, {1, 1, 2});
    change(s);
    return validate(s).value_or("");
  };
  CHECK(broken([](initial_state&) {}) == "");
  CHECK(broken([](initial_state& s) { s.start.members.voters.clear(); }).contains("no voters"));
  CHECK(broken([](initial_state& s) { s.start.members.voters = {id(2), id(2)}; }).contains("sorted"));
  CHECK(broken([](initial_state& s) { s.hard.term = term(1); }).contains("stored term is 1"));
  CHECK(broken([](initial_state& s) { s.applied = log_index(4); }).contains("state machine holds"));
  CHECK(broken([](initial_state& s) { s.runs[1].term = term(1); }).contains("term falls"));
  CHECK(broken([](initial_state& s) { s.runs[0].first = log_index(2); }).contains("first entry"));
  CHECK(broken([](initial_state& s) { s.runs.clear(); }).contains("no terms"));
  CHECK(broken([](initial_state& s) { s.last = log_index(2); }).contains("before its last term"));
}

} // namespace flow_test
