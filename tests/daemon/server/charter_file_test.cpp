#include "daemon/server/charter_file.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <string>
#include <string_view>

namespace quorumd::daemon::charter_file_test {
namespace {

/// The mistakes in a good charter after one text in it was replaced. Its members begin in line 4, with four lines each.
std::string charter_mistakes(std::string_view old_text, std::string_view new_text) {
  std::string text = charter_text(test::toy_charter());
  const auto read = parse_charter(text.replace(text.find(old_text), old_text.size(), new_text), "c.yaml");
  return read ? "" : read.error().text();
}

} // namespace

TEST_CASE("a charter's text reads back as the same charter") {
  ledger::charter c = test::toy_charter();
  CHECK(parse_charter(charter_text(c), "c.yaml").value() == c);
  c = test::successor_of(c);
  c.backup[0] = std::byte{1};
  c.name = "null";
  c.members[0].name = "null";
  c.members[0].address = "[::1]:2380";
  c.members[0].prefixes = {"", "a \"b\" \\ #: é", "${HOME}", "~"};
  c.members[1].name = "true";
  c.members[1].prefixes.clear();
  c.members[1].quota_bytes = 1025;
  c.weights.push_back({2, 3, 3, 2});
  c.period_ms = 3'600'001;
  c.settings = {.keep_revisions = 9, .history_bytes_max = 1'048'577, .quota_bytes = 0};
  c.snapshot_every_bytes = 20'000;
  CHECK(parse_charter(charter_text(c), "c.yaml").value() == c);
  CHECK(parse_charter_members(charter_members_text(c.members), "m.yaml").value() == c.members);
}

TEST_CASE("a charter with only a name and members is the first, with equal weights and the first level") {
  ledger::charter c = test::toy_charter();
  c.level = ledger::first_level;
  CHECK(parse_charter("name: toy\n" + charter_members_text(c.members), "c.yaml").value() == c);
}

TEST_CASE("a mistake in a charter names its line and column") {
  CHECK(charter_mistakes("serial: 1", "serial: one") == "c.yaml:2:9: `serial`: expected a number, got `one`\n");
  CHECK(charter_mistakes("    key: ", "    key: 0").starts_with("c.yaml:6:10: `key`: expected 64 hexadecimal digits"));
  CHECK(charter_mistakes("b:2380", "0.0.0.0:2380").starts_with("c.yaml:11:11: `peer`: expected HOST:PORT"));
  CHECK(charter_mistakes("    writes", "    write")
            .starts_with("c.yaml:8:5: expected one of key, peer, writes, quota_bytes, got `write`"));
  CHECK(charter_mistakes("[\"a/\", \"shared/\"]", "a/").starts_with("c.yaml:8:13: `writes`: expected a list"));
  CHECK(charter_mistakes("\"a/\"", "\"a\\n\"").starts_with("c.yaml:8:14: expected a prefix without control"));
  CHECK(charter_mistakes(", d: 1", "") == "c.yaml:23:7: expected d, got nothing: it is required\n");
  CHECK(charter_mistakes("d: 1}", "d: 1, e: 1}") == "c.yaml:23:32: expected one of a, b, c, d, got `e`\n");
  CHECK(charter_mistakes("quota_bytes", "quota").starts_with("c.yaml:25:3: expected one of quota_bytes"));
}

TEST_CASE("a charter that no cluster can run is a mistake of the whole file") {
  CHECK(charter_mistakes("d: 1", "d: 2") ==
        "c.yaml: in row 1 of the weights, d holds 2 of 5. Every member must hold less than a third\n");
  CHECK(charter_mistakes("d: 1", "d: 4294967297").contains("a weight above"));
  CHECK(charter_mistakes("level: 10", "level: 65544").contains("does not know level"));
  CHECK(charter_mistakes("level: 10\nmembers:\n  a:", "members:\n  a:\n    quota_bytes: 1MiB") ==
        "c.yaml: a member's quota needs 'level: 9'\n");
  CHECK(parse_charter("", "c.yaml").has_error());
}

} // namespace quorumd::daemon::charter_file_test
