#include "tests/sim/etcd/line.hpp"

#include <doctest/doctest.h>

namespace line_test {

using quorumd::sim::etcd::repeated_key;

TEST_CASE("JSON: a repeated key is found in any object") {
  CHECK(repeated_key(R"({"kvs": [1], "count": "2", "kvs" : [3]})") == "kvs");
  CHECK(repeated_key(R"([{"a": {"b": 1, "c": "b", "b": 2}}])") == "b");
  CHECK(repeated_key(R"({"a": {"b": 1}, "b": [{"a": "\"a\": 1"}, {"a": "b"}]})").empty());
  CHECK(repeated_key("{}").empty());
}

} // namespace line_test
