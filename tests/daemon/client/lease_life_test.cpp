#include "daemon/client/lease_life.hpp"

#include <doctest/doctest.h>

namespace quorumd::tests {

using namespace std::chrono_literals;

TEST_CASE("a lease's time counts from the request, and no renewal may use all that is left") {
  client::lease_life life(lease_id(1));
  life.confirm(client::uptime() - 600s, 1000s);
  CHECK(life.left() <= 400s);
  CHECK(life.pause() == 100ms);
  CHECK(life.attempt_limit(1h) <= 200s);
  CHECK(life.attempt_limit(5s) == 5s);
  life.end();
  life.confirm(client::uptime(), std::chrono::seconds::max());
  CHECK(life.left() > 24h);
  CHECK(life.has_ended());
}

} // namespace quorumd::tests
