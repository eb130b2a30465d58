#include "daemon/node/state/snapshots/snapshot_transfer.hpp"

#include "daemon/node/state/snapshots/state_writer.hpp"
#include "tests/daemon/node/node_world.hpp"
#include "tests/support/memory_files.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

namespace quorumd::node::test::snapshot_transfer_test {
namespace {

/// Another member's snapshot of 100 keys, and the empty disk that receives it.
struct transfer_rig {
  transfer_rig() {
    state_world sender(core_world::alone());
    for (int i = 0; i < 100; ++i) sender.apply(kv::put{.key = "key" + std::to_string(i), .value = "value"});
    applier::state state = sender.state.release();
    testing::memory_files theirs;
    REQUIRE(theirs.make_directory(place.directory).has_value());
    sent = theirs.contents(write_state(theirs, place.directory, {place.cluster, g1, mark, 0}, state, {}).value().path);
  }

  storage::result<void> receive(snapshot_verifier& verifier) const {
    snapshot_transfer t(place, mark, sent.size());
    storage::result<void> done = t.open();
    if (done) done = t.write(t.received(), std::span(sent).subspan(t.received()));
    if (done) done = t.seal();
    if (!done) return done;
    for (;;) {
      const auto more = t.verify_on(verifier, 1);
      if (!more) return more.error();
      if (!*more) return t.publish();
    }
  }
  [[nodiscard]] bool is_empty() { return disk.list(place.directory).value().empty(); }

  testing::memory_files disk;
  const snapshot_place place{disk, "/snapshots", cluster_id(1), g1};
  snapshot_mark mark{log_index(100), term(1), core_world::alone().members};
  std::vector<std::byte> sent;
};

} // namespace

TEST_CASE("snapshot transfer: an interrupted transfer resumes, and yields the state") {
  transfer_rig r;
  for (const std::size_t received : {0, 100}) {
    snapshot_transfer t(r.place, r.mark, r.sent.size());
    REQUIRE(t.open().has_value());
    CHECK(t.received() == received);
    REQUIRE(t.write(received, std::span(r.sent).subspan(received, 100)).has_value());
  }
  checksum_verifier verifier(kv::options{});
  REQUIRE(r.receive(verifier).has_value());
  CHECK(verifier.take_state().store->keys() == 100);
}

TEST_CASE("snapshot transfer: a damaged file is removed, whether or not its state is built") {
  transfer_rig r;
  r.sent[r.sent.size() / 2] ^= std::byte{1};
  checksum_verifier checking;
  checksum_verifier building(kv::options{});
  for (checksum_verifier* const verifier : {&checking, &building}) {
    const auto received = r.receive(*verifier);
    REQUIRE(received.has_error());
    CHECK(received.error().code == storage::error_code::corrupt);
    CHECK(r.is_empty());
  }
}

TEST_CASE("snapshot transfer: a file with other members than announced is removed") {
  transfer_rig r;
  r.mark.members.voters = {n2};
  checksum_verifier verifier;
  const auto received = r.receive(verifier);
  REQUIRE(received.has_error());
  CHECK(received.error().code == storage::error_code::foreign);
  CHECK(r.is_empty());
}

TEST_CASE("snapshot transfer: a crash at any step leaves the whole snapshot or none") {
  using fault = testing::memory_files::fault;
  bool done = false;
  for (int steps = 0; !done; ++steps) {
    REQUIRE(steps < 200);
    transfer_rig r;
    REQUIRE(r.disk.make_directory(r.place.directory).has_value());
    REQUIRE(r.disk.sync_directory("/").has_value());
    r.disk.set_hook([left = steps](const auto&) mutable { return left-- == 0 ? fault::freeze : fault::none; });
    checksum_verifier verifier;
    done = r.receive(verifier).has_value();
    r.disk.set_hook({});
    r.disk.crash(steps);
    const auto published = storage::list_snapshots(r.disk, r.place.directory, g1).value();
    if (done) CHECK(published.size() == 1);
    for (const storage::snapshot_file& f : published) CHECK(std::ranges::equal(r.disk.contents(f.path), r.sent));
  }
}

} // namespace quorumd::node::test::snapshot_transfer_test
