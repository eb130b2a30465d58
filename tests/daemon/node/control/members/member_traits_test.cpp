#include "daemon/node/control/leaders/member_priorities.hpp"
#include "daemon/node/control/members/member_traits.hpp"
#include "tests/daemon/node/members_world.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace quorumd::node::test::member_traits_test {

TEST_CASE("a timetable needs known time zones, and a member that can lead") {
  member_record record;
  const auto set = [&](const std::string& text) {
    const client::member_spec asked{.name = "n1", .address = {}, .new_name = {}, .priority = {}, .timetable = text};
    return set_traits(client::member_action::update, asked, record);
  };
  CHECK(set("07:00-19:00 Mars/Tharsis=80").value().text.contains("the time zone Mars/Tharsis is unknown"));
  CHECK(set("at noon").value().text.starts_with("n1: expected [DAYS]"));
  CHECK(record.timetable.empty());
  CHECK_FALSE(set("07:00-19:00 UTC=80"));
  CHECK(decode_details(encode_details({{n1, record}}))->at(n1).timetable == "07:00-19:00 UTC=80");
  CHECK_FALSE(set("none"));
  CHECK(record == member_record{});
  record.witness = true;
  CHECK(set("07:00-19:00 UTC=80").value().text.starts_with("n1 is a witness"));
}

TEST_CASE("a timetable that is longer than its member's record is refused") {
  member_record record;
  record.timetable = "07:00-19:00 UTC=80";
  auto bytes = encode_details({{n1, record}});
  bytes[bytes.size() - record.timetable.size() - 2] = std::byte{19};
  CHECK_FALSE(decode_details(bytes));
}

TEST_CASE("a member has its usual priority outside its timetable, and if the timetable is unusable here") {
  using std::chrono::hours;
  struct : observer {
    void timetable_unusable(node_id id, const std::string&) override { unusable.push_back(id); }
    std::vector<node_id> unusable;
  } heard;
  member_records records;
  records[n1].timetable = "07:00-19:00 UTC=80";
  records[n1].priority = 10;
  records[n2].timetable = "07:00-19:00 Mars/Tharsis=80";
  member_priorities p(heard);
  p.follow(records);
  p.follow(records);
  CHECK(p.of(n1, hours(8)) == 80);
  CHECK(p.of(n1, hours(20)) == 10);
  CHECK(p.of(n2, hours(8)) == client::priority_default);
  CHECK(heard.unusable == std::vector{n2});
  records[n1].timetable.clear();
  p.follow(records);
  CHECK(p.of(n1, hours(8)) == 10);
}

} // namespace quorumd::node::test::member_traits_test
