#include "daemon/node/common/members/membership.hpp"
#include "tests/coro/death.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <string>
#include <utility>

namespace membership_test {

using namespace quorumd;
using node::membership;

// Two entries record the same member. The order in the log decides, so the result is the same on every node.
TEST_CASE("the first recorded incarnation stays") {
  membership m;
  CHECK(m.record(membership::encode(node_id(1), incarnation(10))));
  CHECK(m.record(membership::encode(node_id(1), incarnation(11))));
  CHECK(m.record(membership::encode(node_id(2), incarnation(20))));
  CHECK(m.recorded(node_id(1)) == incarnation(10));
  CHECK(m.recorded(node_id(2)) == incarnation(20));
  CHECK_FALSE(m.recorded(node_id(3)));
}

TEST_CASE("the record survives its encoding") {
  membership m;
  CHECK(m.record(membership::encode(node_id(1), incarnation(10))));
  CHECK(m.record(membership::encode(node_id(9), incarnation(90))));
  membership copy;
  CHECK(copy.restore(m.encode()));
  CHECK(copy == m);
}

TEST_CASE("a truncated, too long or unknown record is refused") {
  const auto good = membership::encode(node_id(1), incarnation(10));
  for (std::size_t n = 0; n < good.size(); ++n) {
    membership m;
    CHECK_FALSE(m.record(std::span(good).first(n)));
    CHECK(m == membership());
  }
  auto longer = good;
  longer.push_back(std::byte{0});
  auto later = good;
  later[0] = std::byte{2};
  membership m;
  CHECK_FALSE(m.record(longer));
  CHECK_FALSE(m.record(later));
  CHECK(m == membership());
}

namespace {

entry change_to(std::uint64_t index, configuration c, const node::member_records& records) {
  return entry::make(group_id(1), term(1), log_index(index), entry_kind::members,
                     encode_configuration(c, node::encode_details(records)));
}

configuration voting(std::vector<std::uint64_t> voters, std::vector<std::uint64_t> outgoing = {},
                     std::vector<std::uint64_t> learners = {}) {
  configuration c;
  for (const std::uint64_t n : voters) c.voters.push_back(node_id(n));
  for (const std::uint64_t n : outgoing) c.outgoing.push_back(node_id(n));
  for (const std::uint64_t n : learners) c.learners.push_back(node_id(n));
  return c;
}

node::member_records named(std::vector<std::uint64_t> ids) {
  node::member_records all;
  for (const std::uint64_t n : ids) {
    const std::string name = "n" + std::to_string(n);
    all[node_id(n)] = {.name = name, .address = name + ":1", .promotes = n > 3, .begins_anew = n == 5, .void_data = {}};
  }
  return all;
}

/// Three members with recorded data directories.
membership of_three() {
  membership m(node::roster_of({{node_id(1), "n1", "n1:1"}, {node_id(2), "n2", "n2:1"}, {node_id(3), "n3", "n3:1"}}));
  for (std::uint64_t n = 1; n <= 3; ++n) CHECK(m.record(membership::encode(node_id(n), incarnation(10 * n))));
  return m;
}

} // namespace

// Until the log contains a change of the members, snapshots do not contain one either.
TEST_CASE("the first members count until the log changes them") {
  membership m = of_three();
  CHECK(m.roster().index == log_index(0));
  CHECK(m.roster().members.voters.size() == 3);
  membership other(node::roster_of({{node_id(9), "n9", "n9:1"}}));
  CHECK(other.restore(m.encode()));
  CHECK(other.roster().find("n9") == node_id(9));
  CHECK(other.recorded(node_id(2)) == incarnation(20));

  CHECK(m.change(change_to(7, voting({1, 2, 3}, {}, {4}), named({1, 2, 3, 4}))));
  CHECK(m.roster().index == log_index(7));
  CHECK(m.roster().records.at(node_id(4)).promotes);
  m.begin_with(node::roster());
  CHECK(m.roster().index == log_index(7));
  CHECK(other.restore(m.encode()));
  CHECK(other == m);
}

// The node was told the current members. It then applies a log with earlier data directories.
TEST_CASE("the members that a joining node was told do not count as a change in the log") {
  membership m(node::roster{.index = log_index(30), .members = voting({1, 2}, {}, {4}), .records = named({1, 2, 4})});
  CHECK(m.record(membership::encode(node_id(2), incarnation(20))));
  CHECK(m.roster().index == log_index(30));
  CHECK(m.changed_at() == log_index(0));
  membership copy(m.roster());
  CHECK(copy.restore(m.encode()));
  CHECK(copy.changed_at() == log_index(0));
  CHECK(m.change(change_to(7, voting({1, 2, 3}), named({1, 2, 3}))));
  CHECK(m.changed_at() == log_index(7));
}

// The data directory may have forgotten entries that the cluster relies on without it.
TEST_CASE("the data directory of a removed member is void once the change is over") {
  membership m = of_three();
  CHECK(m.change(change_to(7, voting({1, 2}, {1, 2, 3}), named({1, 2, 3}))));
  CHECK_FALSE(m.objection(node_id(3), incarnation(30)));
  CHECK(m.change(change_to(8, voting({1, 2}), named({1, 2, 3}))));
  CHECK(m.is_void(incarnation(30)));
  CHECK_FALSE(m.recorded(node_id(3)));
  CHECK(m.objection(node_id(3), incarnation(30)).value().message().contains("--join"));
  CHECK_FALSE(m.roster().records.contains(node_id(3)));

  // If the member is added again, it may come with another directory, and then only with that one.
  CHECK(m.change(change_to(9, voting({1, 2}, {}, {3}), named({1, 2, 3}))));
  CHECK(m.record(membership::encode(node_id(3), incarnation(30))));
  CHECK_FALSE(m.recorded(node_id(3)));
  CHECK(m.record(membership::encode(node_id(3), incarnation(31))));
  CHECK(m.recorded(node_id(3)) == incarnation(31));
  CHECK(m.objection(node_id(3), incarnation(32)).value().message().contains("quorumd member replace n3"));
  membership copy;
  CHECK(copy.restore(m.encode()));
  CHECK(copy == m);
}

TEST_CASE("the data directory of a replaced member is void, and the next one is not") {
  membership m = of_three();
  auto records = named({1, 2, 3});
  records[node_id(3)].void_data = incarnation(30);
  CHECK(m.change(change_to(7, voting({1, 2}, {1, 2, 3}, {3}), records)));
  CHECK(m.recorded(node_id(3)) == incarnation(30));
  CHECK(m.change(change_to(8, voting({1, 2}, {}, {3}), records)));
  CHECK(m.is_void(incarnation(30)));
  CHECK(m.record(membership::encode(node_id(3), incarnation(31))));
  // A repeated entry changes nothing.
  CHECK(m.change(change_to(9, voting({1, 2, 3}), records)));
  CHECK(m.recorded(node_id(3)) == incarnation(31));
}

TEST_CASE("an entry without details keeps the records of remaining members") {
  membership m = of_three();
  CHECK(m.change(change_to(7, voting({1, 2}, {1, 2, 3}), named({1, 2, 3}))));
  const entry leave =
      entry::make(group_id(1), term(1), log_index(8), entry_kind::members, encode_configuration(voting({1, 2}), {}));
  CHECK(m.change(leave));
  CHECK(m.roster().records == named({1, 2}));
}

// In earlier versions, a member's record ends with its address.
TEST_CASE("a member's priority and kind are kept, and one of an earlier version has neither") {
  node::member_records said = named({1, 2});
  said[node_id(1)].priority = 80;
  said[node_id(2)].witness = true;
  auto bytes = node::encode_details(said);
  CHECK(node::decode_details(bytes) == said);
  CHECK(node::roster{.index = {}, .members = {}, .records = said}.witnesses() == std::vector{node_id(2)});
  // The second member comes last.
  const std::size_t last = bytes.size() - 1;
  CHECK(bytes[last] == std::byte{client::priority_default});
  said[node_id(2)].priority = 7;
  CHECK(node::encode_details(said)[last] == std::byte{7});
  bytes.pop_back();
  const std::size_t length_at =
      bytes.size() - (2 + 20 + said[node_id(2)].name.size() + said[node_id(2)].address.size());
  bytes[length_at] = static_cast<std::byte>(std::to_integer<unsigned>(bytes[length_at]) - 1);
  const auto earlier = node::decode_details(bytes);
  REQUIRE(earlier);
  CHECK(earlier->at(node_id(2)).priority == client::priority_default);
  CHECK(earlier->at(node_id(2)).witness);
}

TEST_CASE("members in an unknown format are refused without any change") {
  const membership before = of_three();
  membership m = before;
  const auto whole = encode_configuration(voting({1, 2}), node::encode_details(named({1, 2})));
  const std::size_t configuration_only = encode_configuration(voting({1, 2}), {}).size();
  for (std::size_t n = 0; n < whole.size(); ++n) {
    if (n == configuration_only) continue; // without details, which is a valid format
    const std::span<const std::byte> cut = std::span(whole).first(n);
    CHECK_FALSE(m.change(entry::make(group_id(1), term(1), log_index(7), entry_kind::members, cut)));
    CHECK(m == before);
  }
  CHECK(m.change(entry::make(group_id(1), term(1), log_index(7), entry_kind::members, whole)));
  const auto section = m.encode();
  for (std::size_t n = 0; n < section.size(); ++n) {
    membership copy;
    CHECK_FALSE(copy.restore(std::span(section).first(n)));
    CHECK(copy == membership());
  }
}

TEST_CASE("a roster is decoded as it was encoded, and compared with a configuration file") {
  const node::roster r{.index = log_index(7), .members = voting({1, 2}, {}, {4, 5}), .records = named({1, 2, 4, 5})};
  CHECK(node::decode_roster(node::encode_roster(r)) == r);
  CHECK(r.find("n4") == node_id(4));
  CHECK(r.find("n3") == node_id());
  CHECK(r.name_of(node_id(3)) == "0000000000000003");
  CHECK(node::difference(r.listed(), r) == "");
  CHECK(node::difference({{node_id(1), "n1", "n1:1"}, {node_id(2), "n2", "b:2"}, {node_id(3), "n3", "n3:1"}}, r) ==
        "n2 is at n2:1, not b:2; n3 is no member; n4 at n4:1 is a member too; n5 at n5:1 is a member too");
}

TEST_CASE("a member's URLs are kept with and without a timetable, and a newcomer is found at each of them") {
  node::roster r{.index = log_index(7), .members = voting({1, 2}, {}, {3}), .records = named({1, 2, 3})};
  r.records[node_id(1)].urls = "https://n1:1";
  r.records[node_id(2)].urls = "http://n2:1";
  r.records[node_id(2)].timetable = "a timetable";
  r.records[node_id(3)].name = "n3:1";
  r.records[node_id(3)].urls = "http://n3:1,unixs:/run/n3";
  CHECK(node::decode_roster(node::encode_roster(r)) == r);
  CHECK(r.find_newcomer("n1", "unix:///run/n3") == node_id(3));
  CHECK(r.find_newcomer("n1", "elsewhere:1") == node_id(1));
  r.records[node_id(3)].urls.resize(client::member_urls_max + 1);
  CHECK_FALSE(node::decode_roster(node::encode_roster(r)));
}

// Truncated lengths would make every node read something else.
TEST_CASE("a member's record is written completely or not at all") {
  const auto written = [](std::size_t name, std::size_t address) {
    node::member_records all;
    all[node_id(1)] = {.name = std::string(name, 'n'),
                       .address = std::string(address, 'a'),
                       .promotes = false,
                       .begins_anew = false,
                       .void_data = {}};
    const auto read = node::decode_details(node::encode_details(all));
    return read == all;
  };
  CHECK(written(255, 300));
  CHECK(written(255, 65'000));
  using lengths = std::pair<std::size_t, std::size_t>;
  for (const auto& [name, address] : {lengths(256, 300), lengths(9, 65'536), lengths(9, 65'510)}) {
    CHECK(coro::test::last_words([&, n = name, a = address] {
            (void)written(n, a);
          }).contains("a member's record has room for its texts"));
  }
}

} // namespace membership_test
