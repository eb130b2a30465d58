#include "daemon/cli/cluster/alarm.hpp"
#include "daemon/cli/cluster/hash.hpp"
#include "daemon/cli/cluster/status_command.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/health/assessment.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace quorumd::cli::output_test {
namespace {

std::vector<client::status_row> rows() {
  client::status_row a;
  a.id = node_id(0xab);
  a.name = "n1";
  a.version = "0.1.0";
  a.role = raft::role::leader;
  a.leader = a.id;
  a.term = term(2);
  a.commit = log_index(10);
  a.applied = log_index(9);
  a.revision = revision(5);
  a.keys = 4;
  a.store_bytes = 512;
  a.disk_bytes = 4096;
  a.lag = 1;
  client::status_row b;
  b.id = node_id(0xcd);
  b.name = "n2";
  b.error = "no stream to it";
  return {a, b};
}

} // namespace

// A heading and a row for each node. The row of an unreachable node has the reason.
TEST_CASE("status table") {
  CHECK(status_table(rows()) ==
        "id                name  role         leader  term  commit  applied  revision  keys  store_bytes  disk_bytes  "
        "version  lag\n"
        "00000000000000ab  n1    leader       n1      2     10      9        5         4     512          4096        "
        "0.1.0    1\n"
        "00000000000000cd  n2    unreachable  -       -     -       -        -         -     -            -           "
        "-        -    no stream to it\n");
  // A narrow terminal shows fewer columns, and the notes below the table.
  CHECK(status_table(rows(), 80) == "name  role         leader  applied  revision  keys  store_bytes  version  lag\n"
                                    "n1    leader       n1      9        5         4     512          0.1.0    1\n"
                                    "n2    unreachable  -       -        -         -     -            -        -\n"
                                    "n2: no stream to it\n");
  CHECK(status_table(rows(), 1).starts_with("name  role         revision  keys  lag\n"));
}

// The same as JSON, with the documented names and null for unknown values.
TEST_CASE("status json") {
  auto assessed = rows();
  assessed[0].assessed = {{.code = "member_unreachable", .member = "n2", .title = "T", .text = "X", .since_ms = 7}};
  CHECK(status_json(assessed) ==
        R"([{"id":"00000000000000ab","name":"n1","role":"leader","leader":"00000000000000ab","term":2,"commit":10,)"
        R"("applied":9,"revision":5,"keys":4,"store_bytes":512,"store_memory_bytes":512,)"
        R"("disk_bytes":4096,"version":"0.1.0","lag":1,)"
        R"("quota_bytes":0,"nearly_full":false,"speaks":1,"conditions":[]},)"
        R"({"id":"00000000000000cd","name":"n2","role":"unreachable","leader":null,"term":null,"commit":null,)"
        R"("applied":null,"revision":null,"keys":null,"store_bytes":null,"disk_bytes":null,"version":null,"lag":null,)"
        R"("quota_bytes":null,"nearly_full":null,"speaks":null,)"
        R"("error":"no stream to it","conditions":[{"code":"member_unreachable","severity":"note","subject":"n2",)"
        R"("since_unix_ms":7,"title":"T","text":"X","advice":"","commands":[],)"
        R"("help":"docs/operating/troubleshooting.md#no-leader-no-quorum-unknown"}]}])"
        "\n");
}

namespace {
std::string nearly_full(health::status_rows all) {
  for (const health::condition& c : health::assess(all))
    if (is(c, health::code::quota_nearly_used)) return health::line_of(c);
  return {};
}
} // namespace

// A note says how much of the quota is used, before puts are refused.
TEST_CASE("status warns of a quota that is nearly used") {
  auto all = rows();
  CHECK(nearly_full(all).empty()); // there is no quota
  quorumd::kv::settings s;
  s.quota_bytes = 1000;
  all[0].settings = s;
  all[0].store_bytes = 799;
  CHECK(nearly_full(all).empty());
  CHECK(status_json(all).contains(R"("quota_bytes":1000,"nearly_full":false)"));
  all[0].store_bytes = 800;
  all.push_back(all[0]);
  all[2].name = "n3";
  all[2].store_bytes = 1010;
  CHECK(nearly_full(all).starts_with(
      "storage.quota_bytes=1000B is nearly used: n1 uses 80 % of it, n3 uses 101 % of it. Above it, puts are "));
  CHECK(status_json(all).contains(R"("quota_bytes":1000,"nearly_full":true)"));
  auto yielding = all[2];
  yielding.history_bytes = 500;
  CHECK(health::no_space(yielding).has_value());
  yielding.history_yields = yielding.accepting = true;
  CHECK_FALSE(health::no_space(yielding).has_value());
  CHECK(nearly_full({&yielding, 1}).empty());
  all[0].error = "no stream to it";
  all[2].error = all[0].error;
  CHECK(nearly_full(all).empty());
}

// Members are compared at the highest index that all of them have in common.
TEST_CASE("members' states are compared where they can be") {
  const auto row = [](std::string name, std::vector<client::state_mark> marks) {
    client::status_row r;
    r.name = std::move(name);
    r.marks = std::move(marks);
    return r;
  };
  const auto mark = [](std::uint64_t index, std::uint64_t hash) {
    return client::state_mark{log_index(index), hash, revision(index)};
  };
  client::status_row away = row("n4", {});
  away.error = "no stream to it";

  const auto n1 = row("n1", {mark(1024, 5), mark(2048, 6), mark(2060, 7)});
  const auto n2 = row("n2", {mark(1024, 5), mark(2048, 6), mark(2070, 8)});
  const client::verification same = client::verify(std::vector{n1, n2, row("n3", {mark(1024, 5), mark(2047, 9)})});
  CHECK(same.whole());
  CHECK(same.at == log_index(1024));
  CHECK(verification_text(same) == "the states of n1, n2 and n3 are equal at index 1024");

  const client::verification one = client::verify(std::vector{n1, n2, row("n3", {mark(1024, 4), mark(2048, 6)})});
  CHECK(one.whole()); // repaired by a snapshot, for example

  const client::verification odd =
      client::verify(std::vector{n1, row("n2", {mark(2048, 9)}), row("n3", {mark(2048, 6)})});
  CHECK_FALSE(odd.whole());
  CHECK(
      verification_text(odd) ==
      "the state of n2 differs from that of n1 and n3 at index 2048. They began to differ at or before revision 2048");
  const client::verification two = client::verify(std::vector{n1, row("n2", {mark(2048, 9)})});
  CHECK(verification_text(two) ==
        "the states of n1 and n2 differ at index 2048. They began to differ at or before revision 2048");
  const client::verification later = client::verify(std::vector{n1, row("n2", {mark(1024, 5), mark(2048, 9)})});
  CHECK(verification_text(later) ==
        "the states of n1 and n2 differ at index 2048. They began to differ between revisions 1025 and 2048");
  // Two of five are not a majority, even if the others do not answer.
  const client::verification few = client::verify(std::vector{n1, n2, row("n3", {mark(2048, 9)}), away, away});
  CHECK(few.same.empty());
  CHECK(few.differ.size() == 3);

  const client::verification behind = client::verify(std::vector{n1, row("n2", {mark(900, 3)})});
  CHECK_FALSE(behind.whole());
  CHECK(verification_text(behind) == "not compared: n1 and n2 have no index in common yet");
  const client::verification partly = client::verify(std::vector{n1, n2, away});
  CHECK_FALSE(partly.whole());
  CHECK(verification_text(partly) == "the states of n1 and n2 are equal at index 2048; not compared: n4");
  CHECK(verified_json(std::vector{n1, n2}, client::verify(std::vector{n1, n2}))
            .ends_with(R"("index":2048,"same":["n1","n2"],"differ":[],"not_compared":[]})"
                       "\n"));
}

// Members are compared at the revision that most of them have. The others are named.
TEST_CASE("members' keys are compared where they can be") {
  const auto row = [](std::string name, std::uint64_t revision_now, std::uint64_t hash, std::uint64_t compacted = 0) {
    client::status_row r;
    r.id = node_id(0xab);
    r.name = std::move(name);
    r.revision = revision(revision_now);
    r.compacted = revision(compacted);
    r.keys_hash = hash;
    return r;
  };
  using names = std::vector<std::string>;
  const std::vector same{row("n1", 9, 5), row("n2", 9, 5), row("n3", 9, 5)};
  CHECK(compare_hashes(same).whole());
  CHECK(comparison_text(compare_hashes(same)) == "the keys of n1, n2 and n3 are equal");
  CHECK(hash_table(std::vector{same[0]}) == "id                name  revision  compacted  hash\n"
                                            "00000000000000ab  n1    9         0          0000000000000005\n");

  const hash_comparison odd = compare_hashes(std::vector{row("n1", 9, 5), row("n2", 9, 6), row("n3", 9, 5)});
  CHECK(odd.differ == names{"n2"});
  CHECK(comparison_text(odd) == "the keys of n2 differ from those of n1 and n3");
  const hash_comparison two = compare_hashes(std::vector{row("n1", 9, 5), row("n2", 9, 6)});
  CHECK(comparison_text(two) == "the keys of n1 and n2 differ");
  // Two members differ, but most members are at another revision.
  const hash_comparison aside =
      compare_hashes(std::vector{row("n1", 9, 5), row("n2", 9, 5), row("n3", 9, 5), row("n4", 8, 1), row("n5", 8, 2)});
  CHECK(aside.differ == names{"n4", "n5"});
  CHECK(aside.agree.size() == 3);

  const hash_comparison behind = compare_hashes(std::vector{row("n1", 9, 5), row("n2", 9, 5), row("n3", 8, 4)});
  CHECK(behind.missing == names{"n3"});
  CHECK_FALSE(behind.whole());
  CHECK(comparison_text(behind) == "the keys of n1 and n2 are equal; not compared: n3");
  const hash_comparison compacted = compare_hashes(std::vector{row("n1", 9, 5, 3), row("n2", 9, 6, 4)});
  CHECK(compacted.differ.empty()); // one of them has compacted more
  CHECK_FALSE(compacted.whole());

  client::status_row away = row("n2", 0, 0);
  away.error = "no stream to it";
  const std::vector partly{row("n1", 9, 5), away, row("old", 9, 0)};
  CHECK(compare_hashes(partly).missing == names{"n2", "old"});
  CHECK(
      hash_json(partly, compare_hashes(partly)) ==
      R"({"members":[{"id":"00000000000000ab","name":"n1","revision":9,"compacted":0,"hash":"0000000000000005"},)"
      R"({"id":"00000000000000ab","name":"n2","revision":null,"compacted":null,"hash":null,"error":"no stream to it"},)"
      R"({"id":"00000000000000ab","name":"old","revision":null,"compacted":null,"hash":null}],)"
      R"("agree":["n1"],"differ":[],"not_compared":["n2","old"]})"
      "\n");
  client::status_row witness = row("w", 0, 0);
  witness.witness = true;
  CHECK(compare_hashes(std::vector{row("n1", 9, 5), witness}).whole());
  CHECK(compare_hashes(std::vector{away}).missing == names{"n2"});
  CHECK(comparison_text(compare_hashes(std::vector{away})) == "not compared: n2");
}

// A full disk and a full store raise the alarm, each with its reason. A member that does not answer raises none.
TEST_CASE("alarms") {
  std::vector<client::status_row> all = rows();
  all[0].accepting = true;
  all[0].settings = kv::settings{.quota_bytes = 641};
  CHECK(alarms_table(all).empty());
  CHECK(alarms_json(all) == "[]\n");
  all[0].settings->quota_bytes = 600; // no room for a fifth key like the four
  CHECK_FALSE(alarms_table(all).empty());
  all[0].settings->quota_bytes = 512;
  CHECK(alarms_table(all) ==
        "id                name  role    alarm    reason\n"
        "00000000000000ab  n1    leader  NOSPACE  the store has 512 bytes, and storage.quota_bytes is 512B. Delete "
        "keys or raise the quota: until then, puts are refused\n");
  all[0].settings->quota_bytes = 0;
  CHECK(alarms_table(all).empty());
  all[0].accepting = false;
  CHECK(
      health::no_space(all[0]) ==
      "the disk lacks the space for the next snapshot and storage.reserve_bytes. Puts are refused until there is more");
  all[0].role = raft::role::follower;
  CHECK(alarms_json(all) ==
        R"([{"id":"00000000000000ab","name":"n1","role":"follower","alarm":"NOSPACE","reason":"the disk lacks the )"
        R"(space for the next snapshot and storage.reserve_bytes. The member would refuse puts as the leader"}])"
        "\n");
}

// The bar fits the terminal. Without a known total, it shows no share.
TEST_CASE("progress bar") {
  CHECK(progress_bar::render("imported", 0.5, 50000, 1234.5, 60) ==
        "[#############..............]  50%  50,000 imported  1,234/s");
  CHECK(progress_bar::render("imported", 1.0, 7, 0, 200)
            .starts_with("[##############################] 100%  7 imported"));
  CHECK(progress_bar::render("imported", -1, 7, 3, 200) == "7 imported  3/s");
  for (std::size_t columns = 0; columns < 100; ++columns)
    CHECK(progress_bar::render("imported", 0.3, 123456, 99, columns).size() <= columns);
}

} // namespace quorumd::cli::output_test
