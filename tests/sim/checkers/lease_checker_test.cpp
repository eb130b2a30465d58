#include "tests/sim/checkers/lease_checker.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace lease_checker_test {

using namespace quorumd;
using namespace quorumd::sim;
using namespace std::chrono_literals;

namespace {

/// Lease 1, requested at 10 s for 2 s.
lease_checker one_lease() {
  lease_checker c;
  c.asked(1, 2s, coro::time_point(10s));
  CHECK(c.granted(1).empty());
  return c;
}

} // namespace

TEST_CASE("leases: one that nobody renews must end while leaders serve") {
  const auto complains = [](lease_checker c, coro::duration between_entries) {
    for (unsigned n = 0; n != 400; ++n)
      if (!c.progressed(term(1 + n / 10), coro::time_point(10s) + n * between_entries).empty()) return true;
    return false;
  };
  CHECK(complains(one_lease(), 50ms));
  CHECK_FALSE(complains(one_lease(), 1s));
  lease_checker renewed = one_lease();
  renewed.renewing(1, coro::time_point(28s));
  CHECK_FALSE(complains(renewed, 50ms));
}

TEST_CASE("leases: none expires before its time") {
  CHECK(one_lease().ended(1, true, coro::time_point(12s)).empty());
  CHECK_FALSE(one_lease().ended(1, true, coro::time_point(11999ms)).empty());
  CHECK(one_lease().ended(1, false, coro::time_point(10s)).empty());
  lease_checker renewed = one_lease();
  CHECK(renewed.renewed(1, coro::time_point(11s)).empty());
  CHECK_FALSE(renewed.ended(1, true, coro::time_point(12s)).empty());
}

// The answer to a renewal may arrive after the lease has expired, but only if the expiry was late enough.
TEST_CASE("leases: a renewal counts from the time of its request") {
  lease_checker c = one_lease();
  CHECK(c.ended(1, true, coro::time_point(13s)).empty());
  CHECK(c.renewed(1, coro::time_point(11s)).empty());
  CHECK_FALSE(c.renewed(1, coro::time_point(11500ms)).empty());
  CHECK_FALSE(c.renewed(1, coro::time_point(14s)).empty());
  CHECK_FALSE(c.renewed(2, coro::time_point(14s)).empty());
}

TEST_CASE("leases: only existing leases end, and each is granted once") {
  lease_checker c = one_lease();
  CHECK_FALSE(c.granted(1).empty());
  CHECK_FALSE(c.granted(2).empty());
  CHECK_FALSE(c.said_to_be_gone(1).empty());
  CHECK(c.first_standing(2s) == 1);
  CHECK(c.first_standing(1s) == 0);
  CHECK(c.ended(1, false, coro::time_point(11s)).empty());
  CHECK(c.said_to_be_gone(1).empty());
  CHECK(c.standing() == 0);
  CHECK_FALSE(c.ended(1, true, coro::time_point(13s)).empty());
}

} // namespace lease_checker_test
