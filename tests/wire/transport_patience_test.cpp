#include "tests/wire/transport_rig.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <utility>

namespace quorumd::wire::test {

// Six heartbeats would take longer than the test waits. The transport looks at new streams within three.
TEST_CASE("the stream to the leader ends after the patience, and the others keep their usual time") {
  world w;
  transport_options o = options_for(1);
  o.heartbeat = std::chrono::seconds(2);
  rig_node a(w.loop, w.net, std::move(o));
  a.wire->set_patience(n2, std::chrono::milliseconds(60));
  raw_peer leader(a.port());
  raw_peer other(a.port());
  other.say_hello(make_hello(identity(3, 1), n1));
  leader.say_hello(make_hello(identity(2, 1), n1));
  CHECK(a.seen.saw("down n2: silent for"));
  CHECK(a.seen.count("up n3") == 1);
  CHECK(a.seen.count("down n3") == 0);
}

} // namespace quorumd::wire::test
