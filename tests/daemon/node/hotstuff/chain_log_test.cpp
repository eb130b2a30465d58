#include "daemon/node/hotstuff/chain_log.hpp"

#include "daemon/node/hotstuff/common_snapshot.hpp"
#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/support/toy_crypto.hpp"

#include <doctest/doctest.h>

namespace quorumd::node::chain_log_test {

TEST_CASE("the log continues in an earlier epoch than the one that an interrupted write has recorded") {
  namespace rig = storage::test;
  testing::memory_files disk;
  rig::counting_entropy entropy(1);
  disk.make_directory(rig::wal_directory).value();
  const auto open = [&] {
    return storage::wal::open(disk, rig::wal_directory, rig::small_options(), entropy, {}).value();
  };
  {
    rig::running_wal before(open(), {chain_group});
    storage::write first_part = rig::append(chain_group, 1, 4, 1, 2);
    first_part.hard = hard_state{term(5), {}};
    before->submit(std::move(first_part));
    before.pump();
  }
  rig::running_wal after(open(), {chain_group});
  REQUIRE(after->recovered().front().hard.term == term(5));
  const quorumd::test::toy_crypto tools(hotstuff::public_key{});
  chain_log(*after, tools, {}).install(plain_mark(10, 4));
  after.pump();
  CHECK(after.done.failures.empty());
  CHECK(after.done.persisted.contains(chain_group));
}

} // namespace quorumd::node::chain_log_test
