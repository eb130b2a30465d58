#include "daemon/node/raft/consistency.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

namespace consistency_test {

using namespace quorumd;

namespace {

client::status_row member(std::string name, std::uint64_t hash, std::uint16_t speaks = client::protocol_level) {
  client::status_row r;
  r.name = std::move(name);
  r.marks = {{log_index(1024), hash, revision(1000)}};
  r.speaks = speaks;
  return r;
}

} // namespace

// Builds may compute different hashes. A member that will be upgraded next is not corrupt.
TEST_CASE("members of another version are not compared") {
  const auto verdict = [](std::vector<client::status_row> rows) {
    return client::verify(node::comparable(std::move(rows)));
  };
  const auto old = static_cast<std::uint16_t>(client::protocol_level - 1);
  const client::verification mixed = verdict({member("n1", 1), member("n2", 1), member("n3", 2, old)});
  CHECK(mixed.differ.empty());
  CHECK(mixed.same.size() == 2);
  CHECK(mixed.missing == std::vector<std::string>{"n3"});
  const client::verification same = verdict({member("n1", 1), member("n2", 1), member("n3", 2)});
  CHECK(same.differ == std::vector<std::string>{"n3"});
}

// Only the voters with data form the majority, and all of them count. Witnesses and learners do not.
TEST_CASE("the majority is one of the voters with data") {
  using names = std::vector<std::string>;
  const auto silent = [](client::status_row r) {
    r.marks.clear();
    r.error = "unreachable";
    return r;
  };
  const auto learner = [](client::status_row r) {
    r.learner = true;
    return r;
  };
  const auto witness = [](client::status_row r) {
    r.marks.clear();
    r.witness = true;
    return r;
  };
  const auto judge = [](const std::vector<client::status_row>& rows) { return client::verify(rows); };
  const auto a = member("a", 1);
  const auto b = member("b", 1);
  const auto odd = member("odd", 2);
  const auto never_came = silent(learner(member("new", 0)));

  const auto beside_a_learner = judge({a, b, odd, never_came});
  CHECK(beside_a_learner.same == names{"a", "b"});
  CHECK(beside_a_learner.differ == names{"odd"});
  CHECK(beside_a_learner.missing == names{"new"});
  CHECK(beside_a_learner.majority);
  const auto beside_witnesses =
      judge({a, b, odd, silent(witness(member("w1", 0))), silent(witness(member("w2", 0))), witness(member("w3", 0))});
  CHECK(beside_witnesses.differ == names{"odd"});
  CHECK(beside_witnesses.missing.empty());

  // A learner is checked, but does not count for the majority.
  CHECK(judge({a, b, learner(odd)}).differ == names{"odd"});
  const auto two = judge({a, odd, learner(b), learner(member("c", 1))});
  CHECK(two.same.empty());
  CHECK_FALSE(two.majority);
  CHECK(two.differ.size() == 4);
  // With too few voters, no state is known to be right. A learner with another state does not prove that a voter is
  // wrong.
  const auto few = judge({a, silent(b), silent(member("c", 1)), learner(odd)});
  CHECK(few.same == names{"a"});
  CHECK(few.differ == names{"odd"});
  CHECK_FALSE(few.majority);
  CHECK_FALSE(judge({a, b, silent(member("c", 1)), silent(member("d", 1))}).majority);
}

} // namespace consistency_test
