#include "tests/sim/checkers/linearizability.hpp"

#include "tests/sim/checkers/model.hpp"
#include "tests/sim/prng.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace linearizability_test {

using namespace quorumd::sim;

namespace {

/// Builds histories by hand. Each call is later than the one before.
class story {
 public:
  operation& begin(std::uint64_t client, operation::kind what, std::vector<action> actions) {
    operation o;
    o.id = history.size() + 1;
    o.client = client;
    o.what = what;
    o.then = std::move(actions);
    o.invoked = ++moment_;
    history.push_back(std::move(o));
    return history.back();
  }
  std::size_t put(std::uint64_t client, const std::string& key, const std::string& value) {
    begin(client, operation::kind::write, {{action::kind::put, key, {}, value, 0}});
    return history.size() - 1;
  }
  std::size_t erase(std::uint64_t client, const std::string& key) {
    begin(client, operation::kind::write, {{action::kind::erase, key, {}, {}, 0}});
    return history.size() - 1;
  }
  std::size_t put_of(std::uint64_t client, std::uint64_t lease, const std::string& key, const std::string& value) {
    begin(client, operation::kind::write, {{action::kind::put, key, {}, value, 0, lease}});
    return history.size() - 1;
  }
  std::size_t revoke(std::uint64_t client, std::uint64_t lease) {
    begin(client, operation::kind::write, {{action::kind::revoke, {}, {}, {}, 0, lease}});
    return history.size() - 1;
  }
  std::size_t get(std::uint64_t client, const std::string& key, std::uint64_t revision = 0) {
    begin(client, operation::kind::read, {{action::kind::get, key, {}, {}, revision}});
    return history.size() - 1;
  }
  std::size_t stale(std::uint64_t client, const std::string& key) {
    begin(client, operation::kind::stale_read, {{action::kind::get, key, {}, {}, 0}});
    return history.size() - 1;
  }
  void ok(std::size_t at, std::uint64_t revision, std::vector<action_result> results = {{}}) {
    operation& o = history[at];
    o.result = outcome::ok;
    o.revision = revision;
    o.results = std::move(results);
    o.returned = ++moment_;
  }
  void saw(std::size_t at, std::uint64_t revision, std::vector<seen_key> kvs) {
    ok(at, revision, {{0, std::move(kvs)}});
  }
  void ended(std::size_t at, outcome how) {
    history[at].result = how;
    history[at].returned = ++moment_;
  }

  std::vector<operation> history;

 private:
  std::uint64_t moment_ = 0;
};

judgement::verdict verdict_of(const story& s) {
  return check_linearizable(s.history).is;
}
constexpr auto good = judgement::verdict::linearizable;
constexpr auto bad = judgement::verdict::violation;

} // namespace

TEST_CASE("linearizability: a sequential history passes") {
  story s;
  s.ok(s.put(1, "a", "v1"), 2);
  s.saw(s.get(2, "a"), 2, {{"a", "v1", 2, 2, 1}});
  s.ok(s.put(1, "a", "v2"), 3);
  s.saw(s.get(2, "a"), 3, {{"a", "v2", 2, 3, 2}});
  s.ok(s.erase(1, "a"), 4, {{1, {}}});
  s.saw(s.get(2, "a"), 4, {});
  s.saw(s.get(2, "a", 2), 4, {{"a", "v1", 2, 2, 1}});
  CHECK(verdict_of(s) == good);
}

// A read that began after a write had returned shows the state before the write.
TEST_CASE("linearizability: a stale read is found") {
  story s;
  s.ok(s.put(1, "a", "v1"), 2);
  s.ok(s.put(1, "a", "v2"), 3);
  s.saw(s.get(2, "a"), 2, {{"a", "v1", 2, 2, 1}});
  CHECK(verdict_of(s) == bad);
}

// The same answer is correct for a read that accepts a past state.
TEST_CASE("linearizability: a stale read may show the past") {
  story s;
  s.ok(s.put(1, "a", "v1"), 2);
  s.ok(s.put(1, "a", "v2"), 3);
  s.saw(s.stale(2, "a"), 2, {{"a", "v1", 2, 2, 1}});
  CHECK(verdict_of(s) == good);
}

// Even a stale read must show a state that existed.
TEST_CASE("linearizability: a stale read of a state that never existed is found") {
  story s;
  s.ok(s.put(1, "a", "v1"), 2);
  s.ok(s.put(1, "b", "v2"), 3);
  s.saw(s.stale(2, "b"), 2, {{"b", "v2", 3, 3, 1}});
  CHECK(verdict_of(s) == bad);
}

// A read sees a write that was requested later.
TEST_CASE("linearizability: time travel is found") {
  story s;
  s.saw(s.stale(2, "a"), 2, {{"a", "v1", 2, 2, 1}});
  s.ok(s.put(1, "a", "v1"), 2);
  CHECK(verdict_of(s) == bad);
}

// An acknowledged write is lost: a later read at a later revision does not show its key.
TEST_CASE("linearizability: a lost write is found") {
  story s;
  s.ok(s.put(1, "a", "v1"), 2);
  s.ok(s.put(1, "b", "v2"), 3);
  s.saw(s.get(2, "a"), 3, {});
  CHECK(verdict_of(s) == bad);
}

// Two clients learn that their writes created the same revision, so one of them was lost.
TEST_CASE("linearizability: two writes of one revision are found") {
  story s;
  s.ok(s.put(1, "a", "v1"), 2);
  s.ok(s.put(1, "b", "v2"), 2);
  CHECK(verdict_of(s) == bad);
}

// A write took effect twice, so no operation explains one of the revisions.
TEST_CASE("linearizability: a duplicated apply is found") {
  story s;
  s.ok(s.put(1, "a", "v1"), 2);
  s.ok(s.put(1, "b", "v2"), 4);
  CHECK(verdict_of(s) == bad);
}

// An unknown write took effect twice. It explains only one of the revisions.
TEST_CASE("linearizability: a duplicated unknown write is found") {
  story s;
  s.ended(s.put(1, "a", "v1"), outcome::unknown);
  s.saw(s.get(2, "a"), 3, {{"a", "v1", 2, 3, 2}});
  CHECK(verdict_of(s) == bad);
}

// The answer guaranteed that the write had no effect, but a read shows it.
TEST_CASE("linearizability: a refused write that took effect is found") {
  story s;
  s.ended(s.put(1, "a", "v1"), outcome::not_applied);
  s.saw(s.get(2, "a"), 2, {{"a", "v1", 2, 2, 1}});
  CHECK(verdict_of(s) == bad);
}

// A write that timed out takes effect much later, once. Another one never does.
TEST_CASE("linearizability: unknown writes may take effect late or never") {
  story s;
  s.ended(s.put(1, "a", "v1"), outcome::unknown);
  s.ended(s.put(1, "a", "v2"), outcome::unknown);
  s.saw(s.get(2, "a"), 1, {});
  s.ok(s.put(2, "b", "v3"), 2);
  s.saw(s.get(2, "a"), 3, {{"a", "v1", 3, 3, 1}});
  CHECK(verdict_of(s) == good);
}

// The write that would explain a revision was requested after a client had seen that revision.
TEST_CASE("linearizability: an unknown write does not explain an earlier revision") {
  story s;
  s.ok(s.put(2, "b", "v3"), 3);
  s.ended(s.put(1, "a", "v1"), outcome::unknown);
  CHECK(verdict_of(s) == bad);
}

// Only one order of the unknown writes matches the versions that clients see later.
TEST_CASE("linearizability: the search finds the one order of unknown writes") {
  story s;
  for (int i = 0; i < 6; ++i) s.ended(s.put(1, "a", "v" + std::to_string(i)), outcome::unknown);
  s.ended(s.erase(3, "a"), outcome::unknown);
  s.saw(s.get(2, "a"), 8, {{"a", "v4", 6, 8, 3}});
  CHECK(verdict_of(s) == good);
  story t = s;
  t.saw(t.get(2, "b"), 9, {}); // only seven unknown writes for eight revisions
  CHECK(verdict_of(t) == bad);
}

// A transaction executed the wrong branch.
TEST_CASE("linearizability: a wrong branch is found") {
  for (const bool claimed : {true, false}) {
    story s;
    s.ok(s.put(1, "a", "v1"), 2);
    operation& o = s.begin(1, operation::kind::write, {{action::kind::put, "b", {}, "v2", 0}});
    o.conditions = {{"a", condition::target::value, true, 0, "v1"}};
    o.otherwise = {{action::kind::get, "a", {}, {}, 0}};
    o.succeeded = claimed;
    if (claimed)
      s.ok(1, 3);
    else
      s.saw(1, 2, {{"a", "v1", 2, 2, 1}});
    CHECK(verdict_of(s) == (claimed ? good : bad));
  }
}

// A read learns that its revision was compacted. That is correct only after a client requested a compaction.
TEST_CASE("linearizability: revisions are gone only after a compaction") {
  story s;
  s.ok(s.put(1, "a", "v1"), 2);
  s.ok(s.put(1, "a", "v2"), 3);
  s.ended(s.get(1, "a", 2), outcome::compacted);
  CHECK(verdict_of(s) == bad);
  story t;
  t.ok(t.put(1, "a", "v1"), 2);
  t.ok(t.put(1, "a", "v2"), 3);
  t.begin(1, operation::kind::compact, {}).compact_to = 3;
  t.ok(t.history.size() - 1, 3);
  t.ended(t.get(1, "a", 2), outcome::compacted);
  CHECK(verdict_of(t) == good);
}

// The guessed write is tried first. A wrong guess does no harm.
TEST_CASE("linearizability: a guess saves the search and does not change the result") {
  story s;
  for (int i = 0; i < 9; ++i) s.ended(s.put(1, "k" + std::to_string(i), "v" + std::to_string(i)), outcome::unknown);
  s.saw(s.get(2, "k8"), 10, {{"k8", "v8", 2, 2, 1}});
  linearizability_options good_guess;
  for (std::uint64_t r = 2; r <= 10; ++r) good_guess.guesses[r] = {11 - r};
  const judgement guessed = check_linearizable(s.history, good_guess);
  CHECK(guessed.is == good);
  CHECK(guessed.explored < 20);
  linearizability_options bad_guess;
  for (std::uint64_t r = 2; r <= 10; ++r) bad_guess.guesses[r] = {r % 3};
  CHECK(check_linearizable(s.history, bad_guess).is == good);
  s.saw(s.get(2, "k7"), 10, {});
  CHECK(check_linearizable(s.history, good_guess).is == bad);
}

// A search that reaches its limit reports that, and does not pass.
TEST_CASE("linearizability: an unfinished search does not pass") {
  story s;
  for (int i = 0; i < 12; ++i) s.ended(s.put(1, "k" + std::to_string(i), "v" + std::to_string(i)), outcome::unknown);
  s.saw(s.get(2, "z"), 12, {});
  s.saw(s.get(2, "z"), 13, {{"z", "?", 1, 1, 1}});
  CHECK(check_linearizable(s.history, {200, false, {}}).is == judgement::verdict::undecided);
}

// A revocation deletes the lease's keys in the revision of its answer. Without keys it creates no revision. The answer
// does not show which case applies.
TEST_CASE("linearizability: a revocation deletes the attached keys") {
  const auto judged = [](std::uint64_t answered, const std::vector<seen_key>& left, bool moved) {
    story s;
    s.ok(s.put_of(1, 7, "a", "v1"), 2);
    s.ok(s.put(1, "b", "v2"), 3);
    if (moved) s.ok(s.put(1, "a", "v3"), 4);
    s.ok(s.revoke(1, 7), answered);
    s.saw(s.get(1, "a"), answered, left);
    return verdict_of(s);
  };
  CHECK(judged(4, {}, false) == good);
  CHECK(judged(3, {{"a", "v1", 2, 2, 1}}, false) == bad);
  CHECK(judged(4, {{"a", "v1", 2, 2, 1}}, false) == bad);
  CHECK(judged(4, {{"a", "v3", 2, 4, 2}}, true) == good);
  CHECK(judged(5, {{"a", "v3", 2, 4, 2}}, true) == bad);
}

// An unknown revocation may delete the keys later. From then on, puts with that lease are refused.
TEST_CASE("linearizability: a revoked lease accepts no keys") {
  story s;
  s.ok(s.put_of(1, 7, "a", "v1"), 2);
  const std::size_t lost = s.revoke(1, 7);
  s.ended(lost, outcome::unknown);
  s.saw(s.get(2, "a"), 2, {{"a", "v1", 2, 2, 1}});
  s.saw(s.get(2, "a"), 3, {});
  CHECK(verdict_of(s) == good);
  story later = s;
  later.ok(later.put(1, "a", "v2"), 4);
  CHECK(verdict_of(later) == good);
  s.ok(s.put_of(1, 7, "a", "v2"), 4);
  CHECK(verdict_of(s) == bad);
}

// Histories that are generated from a real order pass, even if answers are lost. Any single wrong answer is found.
TEST_CASE("linearizability: generated histories pass, and one changed answer fails") {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    prng random(seed);
    model truth;
    std::vector<operation> history;
    std::vector<std::uint64_t> moments; // the ends of the operations are shifted around their effect
    for (std::uint64_t i = 1; i <= 60; ++i) {
      operation o;
      o.id = i;
      o.client = random.below(4);
      const std::string key(1, static_cast<char>('a' + random.below(4)));
      const std::uint64_t lease = 1 + i / 10;
      switch (random.below(5)) {
      case 0:
        o.what = operation::kind::write, o.then = {{action::kind::erase, key, {}, {}, 0}};
        break;
      case 1:
        o.what = operation::kind::read, o.then = {{action::kind::get, key, {}, {}, 0}};
        break;
      case 2:
        o.what = operation::kind::write, o.then = {{action::kind::revoke, {}, {}, {}, 0, lease}};
        break;
      default:
        o.what = operation::kind::write;
        o.then = {{action::kind::put, key, {}, "v" + std::to_string(i), 0, random.coin() ? lease : 0}};
      }
      const model::answer a = truth.apply(o);
      o.result = o.what == operation::kind::write && random.below(5) == 0 ? outcome::unknown : outcome::ok;
      if (a.results.empty()) o.result = outcome::not_applied; // the lease was revoked
      if (o.result == outcome::ok) o.results = a.results, o.revision = truth.revision();
      o.invoked = i * 1000 - random.below(3000 < i * 1000 ? 3000 : i * 1000);
      o.returned = i * 1000 + random.below(3000);
      history.push_back(std::move(o));
    }
    CHECK(check_linearizable(history).is == good);

    std::vector<operation> lied = history;
    for (auto o = lied.rbegin(); o != lied.rend(); ++o) {
      if (o->result != outcome::ok || o->what != operation::kind::read || o->results[0].kvs.empty()) continue;
      o->results[0].kvs[0].value = "never written";
      CHECK(check_linearizable(lied).is == bad);
      break;
    }
  }
}

} // namespace linearizability_test
