#include "config/validate.hpp"

#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

namespace warnings_test {

using namespace quorumd::config;

// A client that learns the address from the cluster would connect to its own machine.
TEST_CASE("a loopback address for clients is no good in a cluster of several machines") {
  const auto warned = [](const std::string& text, const std::vector<std::string>& set = {}) {
    const auto read = parse(text, "f.yaml", set);
    REQUIRE(read.has_value());
    return !warnings(*read).empty();
  };
  const std::string apart = sample_with("n2: 127.0.0.1:22380", "n2: 10.0.0.2:2380");
  CHECK(warned(apart));
  CHECK_FALSE(warned(apart, {"advertise.client=10.0.0.1:2379"}));
  CHECK_FALSE(warned(apart, {"listen.client=10.0.0.1:2379"}));
  CHECK_FALSE(warned(sample)); // several members on this machine
  CHECK_FALSE(warned(sample_with("    n2: 127.0.0.1:22380\n", "")));
}

} // namespace warnings_test
