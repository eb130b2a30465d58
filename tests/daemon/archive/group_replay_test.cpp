#include "daemon/archive/group_replay.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <doctest/doctest.h>

namespace quorumd::archive {
namespace {

std::unique_ptr<kv::store> store_stamped(kv::unix_seconds at_s) {
  auto store = std::make_unique<kv::store>(kv::options());
  store->times().begin(at_s, store->current(), store->compacted());
  return store;
}

/// Whether a restore to second 100 takes a put without a stamp. The snapshot has these stamps for the put's keyspace
/// and for another one.
bool takes_put(kv::unix_seconds own_s, kv::unix_seconds other_s, std::uint64_t piece_ms) {
  group_state snapshot;
  snapshot.state.store = store_stamped(own_s);
  snapshot.state.tenants.push_back({.id = kv::catalog_keyspace, .store = store_stamped(other_s)});
  group_replay replay(std::move(snapshot), 99'000, 100'000);
  chunk_arena arena;
  const entry put = kv::encode_command(arena, kv::put{.key = "k", .value = "v", .lease = {}})
                        .seal(group_id(1), term(1), log_index(1));
  REQUIRE(replay.take({group_id(1), {}, {put}}, piece_ms).has_value());
  CHECK(replay.lacked_time() == (replay.entries() == 0));
  return replay.entries() == 1;
}

} // namespace

TEST_CASE("the piece's time decides about a write that shares a wrong stamp in the snapshot") {
  CHECK(takes_put(500, 99, 99'900));
  CHECK_FALSE(takes_put(500, 99, 100'500));
}

TEST_CASE("a wrong stamp of another keyspace ends no replay") {
  CHECK(takes_put(99, 500, 100'500));
}

} // namespace quorumd::archive
