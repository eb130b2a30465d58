#include "daemon/node/hotstuff/common_snapshot.hpp"

#include "tests/support/chartered_store.hpp"
#include "tests/support/memory_files.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <string>

namespace quorumd::test {

TEST_CASE("the digest verifier accepts only the reported content, and only a later state") {
  ledger::charter first = toy_charter();
  SUBCASE("at level 8") {
    first.level = ledger::first_level;
  }
  SUBCASE("at the newest level") {}
  chartered_store sender(first);
  toy_chain chain;
  sender.apply(chain.block({chain.batch(0, 0, body_of({bytes_of(kv::put{.key = "a/1"})}))}));
  testing::memory_files files;
  const node::snapshot_place place{files, "/snapshots", cluster_id(1), node::chain_group};
  const node::snapshot_summary reported = sender.save(place);
  const auto objection = [&](const node::snapshot_summary& wanted, const node::member_progress& own) {
    const auto file = storage::open_newest_snapshot(files, place.directory, place.group);
    node::digest_verifier verifier(files, toy_hashes, {}, wanted, &own);
    storage::result<bool> more = true;
    while (more && *more) more = verifier.read_on(*file.value(), 1);
    if (more) CHECK(verifier.take_state().state.store->keys() == sender.store().keys());
    return more ? std::string() : more.error().detail;
  };

  CHECK(objection(reported, {}).empty());
  node::snapshot_summary other = reported;
  other.digest = {};
  CHECK(objection(other, {}) == "the file is not the one that the members report");
  CHECK(objection(reported, {sender.ledger().book, {}}) == "its state does not follow this member's state");
}

} // namespace quorumd::test
