#include "tests/sim/checkers/members_checker.hpp"

#include <doctest/doctest.h>

namespace members_checker_test {

using namespace quorumd;
using namespace quorumd::sim;

namespace {

std::vector<node_id> nodes(std::initializer_list<std::uint64_t> ids) {
  std::vector<node_id> all;
  for (const std::uint64_t id : ids) all.emplace_back(id);
  return all;
}

log_view log_with(std::vector<std::uint64_t> terms) {
  return {log_index(1), log_index(terms.size()), [=](log_index i) { return term(terms.at(i.value() - 1)); }};
}

const configuration three{.voters = nodes({1, 2, 3}), .outgoing = {}, .learners = {}};
const configuration four{.voters = nodes({1, 2, 3, 4}), .outgoing = {}, .learners = {}};
const configuration five{.voters = nodes({1, 2, 3, 4, 5}), .outgoing = {}, .learners = {}};
const configuration joint{.voters = nodes({1, 2, 3, 4, 5}), .outgoing = nodes({1, 2, 3}), .learners = {}};

} // namespace

// With one more member, all majorities still overlap; with two more, they do not. That is why joint configurations
// exist.
TEST_CASE("members: configurations whose quorums may not overlap") {
  CHECK_FALSE(may_part(three, four));
  CHECK(may_part(three, five));
  CHECK_FALSE(may_part(three, joint));
  CHECK_FALSE(may_part(joint, five));
}

// The step adds two members at once.
TEST_CASE("members: a step between quorums that do not overlap is found") {
  members_checker c;
  CHECK(c.has(log_with({1, 1}), {three, {}, {}, three}).empty());
  CHECK(c.has(log_with({1, 1, 1}), {joint, log_index(3), term(1), three}).empty());
  CHECK(c.has(log_with({1, 1, 1, 1}), {five, log_index(4), term(1), joint}).empty());
  CHECK_FALSE(c.has(log_with({1, 2}), {five, log_index(2), term(2), three}).empty());
}

// Another leader replaced entry 2, but the node still uses its configuration.
TEST_CASE("members: a configuration from a truncated entry is found") {
  members_checker c;
  CHECK(c.has(log_with({1, 1}), {four, log_index(2), term(1), three}).empty());
  CHECK_FALSE(c.has(log_with({1, 2}), {four, log_index(2), term(1), three}).empty());
  CHECK_FALSE(c.has(log_with({1}), {four, log_index(2), term(1), three}).empty());
  CHECK(c.has(log_with({1, 2}), {three, {}, {}, three}).empty());
}

// Another node shows that the log has a newer configuration, or that the same entry has another content.
TEST_CASE("members: old and wrong configurations are found") {
  members_checker c;
  CHECK(c.has(log_with({1, 1}), {four, log_index(2), term(1), three}).empty());
  CHECK_FALSE(c.has(log_with({1, 1, 1}), {three, {}, {}, three}).empty());
  CHECK_FALSE(c.has(log_with({1, 1}), {three, log_index(2), term(1), three}).empty());
}

TEST_CASE("members: a snapshot has the members of its index, even if the log has newer ones") {
  members_checker c;
  c.committed(log_index(), three);
  c.committed(log_index(7), four);
  CHECK(c.snapshot(log_index(6), three).empty());
  CHECK(c.snapshot(log_index(7), four).empty());
  CHECK_FALSE(c.snapshot(log_index(6), four).empty());
}

} // namespace members_checker_test
