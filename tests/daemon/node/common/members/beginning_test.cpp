#include "daemon/node/common/members/beginning.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace quorumd::node::beginning_test {
namespace {

wire::member member_of(std::uint64_t id, bool witness = false) {
  const std::string name = "n" + std::to_string(id);
  return {node_id(id), name, name + ":2380", witness};
}

storage::identity with_note(std::vector<std::byte> beginning) {
  return {.cluster = cluster_id(7),
          .cluster_name = "c",
          .node = node_id(1),
          .node_name = "n1",
          .incarnation = incarnation(5),
          .created = false,
          .beginning = std::move(beginning)};
}

} // namespace

TEST_CASE("the data directory defines the first members, and the file their addresses") {
  const std::vector<wire::member> began{member_of(1), member_of(2), member_of(3, true)};
  const storage::identity mine = with_note(encode_roster(roster_of(began)));
  std::vector<wire::member> file{member_of(1, true), member_of(2)};
  file[1].address = "elsewhere:1";
  const auto first = first_members(mine, "/data", file);
  REQUIRE(first.has_value());
  CHECK(first->members == roster_of(began).members);
  CHECK(first->witnesses() == std::vector{node_id(3)});
  CHECK(first->records.at(node_id(2)).address == "elsewhere:1");
  CHECK(first_members(mine, "/data", {})->records.at(node_id(2)).address == "n2:2380");
}

// For a cluster with a witness, the identity lists all members.
TEST_CASE("a data directory without such a list has no witness among the first members") {
  const auto first = first_members(with_note({}), "/data", {member_of(1, true), member_of(2)});
  REQUIRE(first.has_value());
  CHECK(first->members.voters == std::vector{node_id(1), node_id(2)});
  CHECK(first->witnesses().empty());
}

TEST_CASE("a note in an unknown form is of another version") {
  CHECK(first_members(with_note({std::byte{1}}), "/data", {}).error().code == storage::error_code::version);
}

TEST_CASE("the first change of the members shows the members before it") {
  const std::vector<wire::member> after{member_of(1), member_of(2), member_of(4)};
  member_records records = roster_of(after).records;
  records[node_id(3)].name = "n3";
  const std::vector<node_id> began{node_id(1), node_id(2), node_id(3)};
  const auto change = [&](const configuration& c) {
    return entry::make(group_id(1), term(2), log_index(9), entry_kind::members,
                       encode_configuration(c, encode_details(records)));
  };
  const auto joint =
      members_before(change({.voters = {node_id(1), node_id(2), node_id(4)}, .outgoing = began, .learners = {}}));
  REQUIRE(joint.has_value());
  CHECK(joint->members.voters == began);
  CHECK(joint->members.outgoing.empty());
  CHECK(joint->records.at(node_id(3)).name == "n3");
  CHECK_FALSE(joint->records.contains(node_id(4)));
  const auto learner = members_before(change({.voters = began, .outgoing = {}, .learners = {node_id(4)}}));
  REQUIRE(learner.has_value());
  CHECK(learner->members.voters == began);
  CHECK(learner->members.learners.empty());
}

} // namespace quorumd::node::beginning_test
