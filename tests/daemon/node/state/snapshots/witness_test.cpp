#include "daemon/node/state/snapshots/witness.hpp"

#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"
#include "tests/support/memory_files.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace witness_test {

using namespace quorumd;
using namespace quorumd::node;
using quorumd::testing::memory_files;

TEST_CASE("witness: its snapshot has the same position and members, and no data") {
  memory_files files;
  const snapshot_place place{
      .files = files, .directory = "/data/snapshots", .cluster = cluster_id(1), .group = group_id(1)};
  for (const char* directory : {"/data", "/data/snapshots"}) REQUIRE(files.make_directory(directory).has_value());
  applier::state full{.store = std::make_unique<kv::store>(kv::options{}), .members = {}};
  REQUIRE(full.members.record(membership::encode(node_id(1), incarnation(5))));
  for (std::uint64_t last : {3, 5}) { // the later one replaces the earlier
    while (full.store->applied().value() < last)
      REQUIRE(full.store->apply(full.store->applied().next(), kv::put{.key = "k", .value = "secret"}).has_value());
    const storage::snapshot_info info{
        .cluster = cluster_id(1),
        .group = group_id(1),
        .mark = {.index = log_index(last), .term = term(2), .members = {.voters = {node_id(1)}}},
        .created_unix_ms = 0};
    REQUIRE(write_state(files, place.directory, info, full, {}).has_value());
    auto opened = open_for_witness(place);
    REQUIRE(opened.has_value());
    CHECK((*opened)->info().mark == info.mark);
    state_builder builder;
    for (bool more = true; more;) {
      const auto read = builder.read_on(**opened, 1 << 20);
      REQUIRE(read.has_value());
      more = *read;
    }
    const auto built = builder.finish();
    REQUIRE(built.has_value());
    CHECK(built->store->applied() == log_index(last));
    CHECK(built->store->keys() == 0);
    CHECK(built->members == full.members);
  }
  const auto kept = storage::list_snapshots(files, "/data/snapshots/witness", group_id(1));
  REQUIRE(kept.has_value());
  CHECK(kept->size() == 1);
  const auto own = storage::newest_snapshot(files, place.directory, group_id(1));
  REQUIRE(own.has_value());
  CHECK(own->newest->info.mark.index == log_index(5)); // the node's own one still exists
  CHECK(own->damaged.empty());
}

} // namespace witness_test
