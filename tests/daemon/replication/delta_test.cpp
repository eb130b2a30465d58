#include "daemon/replication/delta.hpp"

#include "daemon/kv/validate_command.hpp"

#include <doctest/doctest.h>

#include <string>

namespace quorumd::replication {

TEST_CASE("the largest delta fits the usual target, and lower limits are learned") {
  delta_limits limits;
  const auto fill = [&] {
    delta d;
    while (limits.fits(d.size() + 1, 0)) d.add(std::to_string(d.size()), {});
    return d;
  };
  const auto is_taken = [&](std::size_t operations) {
    const kv::request_limits target{.operations = operations};
    return kv::validate(kv::command(checkpointed_write(fill(), "mark", "old", "new")), target).has_value();
  };
  CHECK(is_taken(kv::operations_max));
  while (!is_taken(20)) REQUIRE(limits.lower(delta_limits::excess::operations, limits.changes_max, 0));
  CHECK(limits.changes_max == 62);
}

TEST_CASE("a refused delta no longer fits, unless it is a single change") {
  delta_limits limits;
  CHECK_FALSE(limits.lower(delta_limits::excess::bytes, 1, 5000));
  CHECK(limits.fits(2, 5000));
  CHECK(limits.lower(delta_limits::excess::bytes, 2, 5000));
  CHECK_FALSE(limits.fits(2, 5000));
  CHECK(limits.fits(2, 2500));
  CHECK(limits.fits(1, 5000));
}

TEST_CASE("a deletion that comes with a value deletes one key") {
  delta d;
  d.add("a", change::of_key(true, "z"));
  const kv::txn t = checkpointed_write(d, "mark", std::nullopt, "new");
  CHECK(std::get<kv::delete_range>(std::get<kv::txn>(t.success.at(0).what).success.at(0).what).range_end.empty());
}

} // namespace quorumd::replication
