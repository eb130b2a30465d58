#include "daemon/node/raft/members/apply_lag.hpp"

#include <doctest/doctest.h>

namespace quorumd::node::test::apply_lag_test {

using namespace std::chrono_literals;

TEST_CASE("apply lag: a member lags during its replay, and until it has caught up with the later entries") {
  const coro::time_point start{};
  apply_lag lag(start, log_index(100), log_index(0));
  CHECK(lag.lags());
  lag.look(start + 9s, log_index(150), log_index(100));
  CHECK(lag.lags());
  lag.look(start + 9500ms, log_index(153), log_index(150));
  CHECK(!lag.lags());
}

TEST_CASE("apply lag: a member lags only if an entry waits long, however many wait") {
  const coro::time_point start{};
  apply_lag lag(start, log_index(1), log_index(1));
  lag.look(start + 1h, log_index(1'000'000), log_index(1));
  CHECK(!lag.lags());
  lag.look(start + 1h + 900ms, log_index(1'000'002), log_index(1'000'000));
  CHECK(!lag.lags());
  lag.look(start + 1h + 2s, log_index(1'000'002), log_index(1'000'001));
  CHECK(lag.lags());
  lag.look(start + 1h + 5s, log_index(1'000'002), log_index(1'000'002));
  CHECK(!lag.lags());
}

} // namespace quorumd::node::test::apply_lag_test
