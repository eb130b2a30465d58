#include "wire/split.hpp"

#include "wire/absences.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

namespace quorumd::wire::split_test {
namespace {

/// `known` has pairs of a member and its incarnation.
local_identity with_history(std::uint64_t id, std::uint64_t data,
                            std::initializer_list<std::pair<std::uint64_t, std::uint64_t>> known) {
  local_identity self;
  self.cluster_name = "demo";
  self.id = node_id(id);
  self.name = "n" + std::to_string(id);
  self.incarnation = incarnation(data);
  for (const auto& [member, i] : known) self.directories.push_back({node_id(member), incarnation(i)});
  return self;
}

std::string split_between(const local_identity& a, const local_identity& b) {
  const auto found = find_split(a, make_hello(b, a.id));
  CHECK(found.has_value() == find_split(b, make_hello(a, b.id)).has_value());
  return found.value_or("");
}

} // namespace

TEST_CASE("members of one history are not split, however far one lags") {
  const local_identity stale = with_history(1, 11, {{1, 11}, {2, 21}});
  CHECK(split_between(stale, with_history(3, 31, {})).empty());
  CHECK(split_between(stale, with_history(3, 31, {{1, 11}, {2, 21}, {3, 31}})).empty());
  CHECK(split_between(stale, with_history(2, 22, {{1, 12}, {2, 22}, {0, 11}, {0, 21}})).empty());
}

TEST_CASE("a second history is a split, even if it has recorded the survivor") {
  local_identity survivor = with_history(1, 11, {{1, 11}, {2, 21}, {3, 31}});
  const local_identity second = with_history(2, 22, {{2, 22}, {3, 32}});
  CHECK(split_between(survivor, second).contains("n1 has the earlier one"));
  CHECK(split_between(second, survivor).contains("n1 has the earlier one"));
  CHECK_FALSE(split_between(survivor, with_history(2, 22, {{1, 11}, {2, 22}})).empty());
  survivor.cluster_name = "etcd-0123456789abcdef";
  CHECK_FALSE(split_between(survivor, second).empty());
  survivor.founding_name = "demo";
  CHECK_FALSE(split_between(survivor, second).empty());
  survivor.founding_name = "other";
  CHECK_FALSE(may_share_configuration(second, make_hello(survivor, second.id))); // so it may start
  CHECK_FALSE(split_between(survivor, second).empty());
  survivor.cluster_name = "other";
  CHECK(split_between(survivor, second).empty());
  survivor.founding_name = "demo";
  CHECK(may_share_configuration(second, make_hello(survivor, second.id)));
}

TEST_CASE("only a first member without a history learns of its earlier start") {
  const hello survivor = make_hello(with_history(1, 11, {{1, 11}, {2, 21}}), node_id(2));
  CHECK_FALSE(knows_earlier_start(with_history(2, 21, {}), survivor));
  CHECK_FALSE(knows_earlier_start(with_history(3, 31, {}), survivor));
  local_identity emptied = with_history(2, 22, {});
  CHECK(knows_earlier_start(emptied, survivor));
  emptied.members_index = log_index(9); // it has joined in the old directory's place
  CHECK_FALSE(knows_earlier_start(emptied, survivor));
}

TEST_CASE("silence ends a refusal, but not a split") {
  absences a;
  const coro::time_point began;
  a.note(node_id(1), {absence::cause::refused, "why"}, began);
  for (const std::uint64_t id : {2U, 3U}) a.note(node_id(id), {absence::cause::split, "a\n\xff"}, began);
  for (const std::uint64_t id : {1U, 2U}) a.note(node_id(id), {}, began + absences::kept_for);
  a.expire(began + absences::kept_for);
  CHECK(a.all().at(node_id(1)).why == absence::cause::silent);
  CHECK(a.all().at(node_id(2)).reason == "a??");
  CHECK_FALSE(a.all().contains(node_id(3)));
}

TEST_CASE("the absences have bounds") {
  absences a;
  for (std::uint64_t id = 1; id <= 2 * absences::nodes_max; ++id)
    a.note(node_id(id), {absence::cause::split, std::string(5000, 'x')}, {});
  CHECK(a.all().size() == absences::nodes_max);
  CHECK(a.all().at(node_id(1)).reason.size() == absences::reason_bytes_max);
}

} // namespace quorumd::wire::split_test
