#include "daemon/node/state/revision_pins.hpp"

#include "tests/daemon/node/failure_sink.hpp"
#include "tests/support/noise.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace revision_pins_test {

using namespace quorumd;
using namespace std::chrono_literals;

namespace {

struct pins_rig {
  kv::store store{kv::options{}};
  log_index index;

  void put(const std::string& value) {
    index = index.next();
    REQUIRE(store.apply(index, kv::put{.key = "key", .value = value}).has_value());
  }
  void compact() {
    index = index.next();
    REQUIRE(store.apply(index, kv::compact{store.current()}).has_value());
    while (store.compact_step(100)) {
    }
  }
  std::string read(revision at) {
    const auto found = store.range({.key = "key", .revision = at});
    return found && found->kvs.size() == 1 ? std::string(found->kvs[0].value) : "none";
  }
};

coro::time_point at(std::chrono::milliseconds t) {
  return coro::time_point(t);
}

} // namespace

// A pinned revision stays readable after a compaction, until it was not read for the requested time.
TEST_CASE("a pinned revision outlives its compaction for as long as it is read") {
  pins_rig r;
  node::revision_pins pins({});
  r.put("old");
  const revision old = r.store.current();
  pins.keep(r.store, old, at(0ms), 10s);
  r.put("new");
  r.compact();
  CHECK(r.store.readable(old));
  CHECK(r.read(old) == "old");
  pins.expire(r.store, at(9s));
  pins.keep(r.store, old, at(9s), 10s);
  pins.expire(r.store, at(18s));
  CHECK(r.read(old) == "old");
  pins.expire(r.store, at(19s));
  CHECK_FALSE(r.store.readable(old));
  CHECK(r.store.range({.key = "key", .revision = old}).error().code() == kv::errc::compacted);
  const std::uint64_t before = r.store.held_bytes();
  while (r.store.compact_step(100)) {
  }
  CHECK(r.store.held_bytes() < before);
}

// The pinned revision needs more history than allowed. It is released, and then freed.
TEST_CASE("a pin that needs too much history is released") {
  pins_rig r;
  node::revision_pins pins({.history_bytes_max = 10'000});
  r.put("old");
  const revision old = r.store.current();
  pins.keep(r.store, old, at(0ms), 10s);
  for (int i = 0; i < 9; ++i) r.put(testing::noise(1000, r.index.value()));
  r.compact();
  pins.expire(r.store, at(1ms));
  CHECK(r.store.readable(old));
  for (int i = 0; i < 9; ++i) r.put(testing::noise(1000, r.index.value()));
  r.compact();
  pins.expire(r.store, at(2ms));
  CHECK_FALSE(r.store.readable(old));
}

// The answer of a large deletion is read from the history that the deletion has made.
TEST_CASE("a pin outlives a deletion, until new keys need the memory") {
  pins_rig r;
  node::revision_pins pins({.history_bytes_max = 10'000});
  r.put(testing::noise(20'000, 1));
  const revision old = r.store.current();
  pins.keep(r.store, old, at(0ms), 10s);
  REQUIRE(r.store.apply(r.index = r.index.next(), kv::delete_range{.key = "key"}).has_value());
  r.compact();
  pins.expire(r.store, at(1ms));
  CHECK(r.store.readable(old));
  r.put(testing::noise(20'000, 2));
  pins.expire(r.store, at(2ms));
  CHECK_FALSE(r.store.readable(old));
}

TEST_CASE("a pin outlives a deletion of many small keys") {
  pins_rig r;
  node::revision_pins pins({.history_bytes_max = 10'000});
  for (int i = 0; i < 2000; ++i)
    REQUIRE(r.store.apply(r.index = r.index.next(), kv::put{.key = std::to_string(i), .value = ""}).has_value());
  pins.keep(r.store, r.store.current(), at(0ms), 10s);
  REQUIRE(r.store.apply(r.index = r.index.next(), kv::delete_range{.key = "0", .range_end = "a"}).has_value());
  pins.expire(r.store, at(1ms));
  CHECK(pins.size() == 1);
  pins.clear(r.store);
}

TEST_CASE("old revisions with empty values count for a pin too") {
  pins_rig r;
  node::revision_pins pins({.history_bytes_max = 10'000});
  pins.keep(r.store, r.store.current(), at(0ms), 10s);
  for (int i = 0; i < 200; ++i) r.put("");
  pins.expire(r.store, at(1ms));
  CHECK(pins.size() == 0);
}

TEST_CASE("a lack of memory ends only the pins that hold compacted history") {
  pins_rig r;
  node::revision_pins pins({});
  for (const char* value : {"old", "new"}) {
    r.put(value);
    pins.keep(r.store, r.store.current(), at(0ms), 10s);
  }
  r.compact();
  pins.release_compacted(r.store);
  CHECK(pins.size() == 1);
  CHECK_FALSE(r.store.readable(r.store.current().prev()));
  pins.clear(r.store);
}

// The number of pinned revisions and their time are limited.
TEST_CASE("pins are limited in number and time") {
  pins_rig r;
  node::revision_pins pins({.pins_max = 2, .keep_max = 5s});
  for (int i = 0; i < 3; ++i) {
    r.put("v");
    pins.keep(r.store, r.store.current(), at(0ms), 1h);
  }
  CHECK(pins.size() == 2);
  pins.expire(r.store, at(5s));
  CHECK(pins.size() == 0);
}

// The first part of the answer takes several turns. Meanwhile the cluster compacts its revision.
TEST_CASE("the revision of an answer stays readable until its last page") {
  pins_rig r;
  node::revision_pins pins({});
  for (const char* value : {"1", "2", "3"}) r.put(value);
  r.index = r.index.next();
  REQUIRE(r.store.apply(r.index, kv::put{.key = "later", .value = "left"}).has_value());
  const revision then = r.store.current();
  std::optional<node::test::failure_sink> connection;
  const auto of_closed_connection = node::answer_id::of({.sink = &connection.emplace(), .id = 5});
  node::read_request asked;
  asked.to = {.sink = &connection.emplace(), .id = 5}; // at the same address
  asked.range = {.key = "key", .range_end = "z"};
  asked.paging = {.measure = [](const kv::key_value_view& kv) { return kv.value.size(); }, .room = 1};
  asked.under_way = std::make_unique<node::read_under_way>(r.store, asked);
  REQUIRE_FALSE(asked.under_way->reading().proceed(1));
  r.put("new");
  r.compact();
  while (!asked.under_way->reading().proceed(1)) {
  }
  const auto found = asked.under_way->reading().take_range();
  REQUIRE(found.has_value());
  CHECK(found->rest.keys == 1);
  CHECK(found->rest.bytes == 4);
  pins.keep_rest(r.store, asked, found, at(0ms));
  asked.under_way.reset();
  CHECK(pins.has_answers());
  r.put("newer");
  r.compact();
  CHECK(r.read(then) == "3");
  pins.release(r.store, node::answer_id::of({.sink = &*connection, .id = 6}));
  pins.release(r.store, of_closed_connection);
  CHECK(r.read(then) == "3");
  pins.release(r.store, node::answer_id::of(asked.to));
  CHECK_FALSE(pins.has_answers());
  CHECK(r.read(then) == "none");
}

} // namespace revision_pins_test
