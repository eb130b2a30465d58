#include "wire/host_names.hpp"

#include <doctest/doctest.h>

#include <string>

namespace host_names_test {

using namespace quorumd;
using namespace std::string_literals;

namespace {

coro::certificate naming(const std::string& name) {
  return {.common_name = "common.example", .names = {name}, .user = {}};
}

} // namespace

TEST_CASE("a certificate covers the hosts that it covers in Go") {
  const struct {
    std::string name;
    std::string host;
    bool covered;
  } cases[] = {
      {"db.example", "DB.Example", true},
      {"DB.example", "db.example.", true},
      {"db.example.", "db.example", false},
      {"db.example", "db.example..", false},
      {"db.example", ".example", false},
      {"db.example", "common.example", false},
      {"db.example", "db.example\0.other"s, false},
      {"*.example", "db_1.example.", true},
      {"*.example", "example", false},
      {"*.example", ".example", false},
      {"*.example", "a.db.example", false},
      {"*.example", "a b.example", false},
      {"d*.example", "db.example", false},
      {"db.*.example", "db.a.example", false},
      {"*", "db", false},
      {"10.0.0.1", "[10.0.0.1]", true},
      {"10.0.0.1", "::ffff:10.0.0.1", true},
      {"10.0.0.1", "10.0.0.1.", false},
      {"10.0.0.1", "10.0.0.1\0.other"s, false},
      {"*.0.0.1", "10.0.0.1", false},
      {"2001:db8::1", "[2001:DB8:0::1]", true},
      {"", "", false},
  };
  for (const auto& c : cases)
    CHECK_MESSAGE(wire::covers_host(naming(c.name), c.host) == c.covered, c.name, " ", c.host);
}

TEST_CASE("a wildcard stands for no member's name") {
  CHECK(wire::has_name(naming("n1.example"), "N1.example"));
  CHECK_FALSE(wire::has_name(naming("*.example"), "n1.example"));
}

} // namespace host_names_test
