#include "daemon/node/hotstuff/common_snapshot.hpp"

#include "daemon/kv/codec/snapshot_codec.hpp"
#include "tests/support/chartered_store.hpp"
#include "tests/support/memory_files.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace quorumd::test::digest_verifier_test {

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

TEST_CASE("a file with the right digest replaces a damaged snapshot only if it loads") {
  chartered_store sender(toy_charter());
  toy_chain chain;
  sender.apply(chain.block({chain.batch(0, 0, body_of({bytes_of(kv::put{.key = "a/1"})}))}));
  testing::memory_files files;
  const node::snapshot_summary reported = sender.save({files, "/sound", cluster_id(1), node::chain_group});
  const auto open = [&](const std::string& directory) {
    return storage::open_newest_snapshot(files, directory, node::chain_group).value();
  };
  const auto objection = [&](const std::string& directory) {
    const auto file = open(directory);
    node::digest_verifier verifier(files, toy_hashes, {}, reported, nullptr);
    storage::result<bool> more = true;
    while (more && *more) more = verifier.read_on(*file, 1);
    return more ? std::string() : more.error().detail;
  };

  // An empty section adds nothing to the digest.
  wire::byte_buffer empty;
  kv::encode_snapshot_section(empty, kv::snapshot_section::ledger, std::span<const std::byte>());
  const auto sound = open("/sound");
  files.make_directory("/forged").value();
  const auto forged = storage::snapshot_writer::create(files, "/forged", sound->info()).value();
  forged->append(empty.bytes()).value();
  for (std::vector<std::byte> block; sound->next(block).value();) forged->append(block).value();
  REQUIRE(forged->finish().has_value());

  CHECK(objection("/sound").empty());
  CHECK(objection("/forged").contains("no state in front"));
}

} // namespace quorumd::test::digest_verifier_test
