#include "daemon/node/control/members/group_members.hpp"
#include "daemon/node/control/peer_switch.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node::groups_test {
namespace {

std::vector<node_id> ids_of(std::initializer_list<std::uint64_t> numbers) {
  std::vector<node_id> all;
  for (const std::uint64_t n : numbers) all.emplace_back(n);
  return all;
}

/// The first group of three, with the voters 1 to 3.
roster first_of_three() {
  roster r;
  r.index = log_index(10);
  r.members.voters = ids_of({1, 2, 3});
  for (const node_id id : r.members.voters)
    r.records[id] = {.name = "n" + std::to_string(id.value()), .address = "h:1"};
  r.groups = {.count = 3, .first_voters = r.members.voters};
  return r;
}

TEST_CASE("groups: a roster keeps the facts of the groups, and refuses wrong ones") {
  roster r = first_of_three();
  r.records[node_id(3)].leaving = true;
  CHECK(decode_roster(encode_roster(r)) == r);
  r.groups = {.follows = log_index(7)};
  CHECK(decode_roster(encode_roster(r)) == r);
  for (const group_facts& wrong :
       {group_facts{.count = 17, .first_voters = r.members.voters}, group_facts{.count = 2}}) {
    r.groups = wrong;
    CHECK(!decode_roster(encode_roster(r)));
  }
}

TEST_CASE("groups: a member leaves the first group last") {
  const roster before = first_of_three();
  roster next = before;
  next.index = log_index(11);
  next.members.voters = ids_of({1, 2});
  begin_in_steps(next);
  CHECK(next.members.learners == ids_of({3}));
  CHECK(has_leaving(next));

  const auto further = following(next, beginning_of_further(before));
  REQUIRE(further);
  CHECK(further->members.voters == ids_of({1, 2}));
  CHECK(!following(next, *further));
  CHECK(!following(before, *further)); // a leader whose first group lags undoes nothing

  group_board::standings all;
  all[group_id(2)].follows = next.index;
  CHECK(!have_followed(all, next, next.index));
  all[group_id(3)].follows = next.index;
  CHECK(have_followed(all, next, next.index));
}

TEST_CASE("groups: a learner votes in no group, and is joining until it votes in all") {
  roster before = first_of_three();
  before.members.voters = ids_of({1, 2});
  before.members.learners = ids_of({3});
  before.groups.first_voters = before.members.voters;
  const roster own = beginning_of_further(before);
  CHECK(following(before, own).value().members.learners == ids_of({3}));
  CHECK(following(first_of_three(), own).value().members.voters == ids_of({1, 2, 3}));

  client::members_reply all;
  all.rows.emplace_back().id = node_id(3);
  all.rows.front().role = client::member_role::voter;
  group_board::standings groups;
  groups[group_id(2)].voters = before.members.voters;
  show_steps(all, groups, first_of_three());
  CHECK(all.rows.front().role == client::member_role::incoming);
}

TEST_CASE("groups: an answer without a group goes to the group that asked") {
  peer_switch peers;
  std::map<group_id, std::size_t> got;
  for (const group_id id : {group_id(1), group_id(2)})
    peers.attach(id, [&got, id](const peer_event& e) { got[id] += e.messages.size(); });
  peer_event e;
  e.what = peer_event::kind::messages;
  for (const std::uint64_t id : {std::uint64_t{5}, wire::first_id_of(group_id(2)) + 5, wire::first_id_of(group_id(2)),
                                 wire::first_id_of(group_id(3)), UINT64_MAX}) {
    wire::status_answer a;
    a.id = id;
    e.messages.emplace_back(std::move(a));
  }
  peers.take(std::move(e));
  CHECK(got[group_id(1)] == 1);
  CHECK(got[group_id(2)] == 2);
}

} // namespace

} // namespace quorumd::node::groups_test
