#include "daemon/node/state/recovery/entry_lender.hpp"

#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/daemon/node/node_world.hpp"

namespace quorumd::node::test::entry_lender_test {

TEST_CASE("entry lender: sends the entry, or says why it cannot, one at a time for each member") {
  testing::memory_files disk;
  const auto log = storage::test::start_wal(disk, 1);
  fake_transport transport;
  entry_lender lender(**log, transport, log->tasks);
  (*log)->submit(storage::test::append(g1, 1, 3, 1, 4));
  log->pump();

  const auto ask = [&](std::uint64_t in_term, std::uint64_t index) {
    log->loop.post([&lender, q = wire::entry_query{.group = g1, .term = term(in_term), .index = log_index(index)}] {
      lender.take(n2, q);
    });
  };
  ask(3, 2);
  log->pump();
  auto got = transport.take<wire::entry_answer>();
  REQUIRE(got.size() == 1);
  REQUIRE(got[0].found);
  CHECK(got[0].found->index() == log_index(2));

  ask(2, 2);
  log->pump();
  got = transport.take<wire::entry_answer>();
  REQUIRE(got.size() == 1);
  CHECK_FALSE(got[0].found);
  CHECK(got[0].text == "its entry there is of another term");

  ask(3, 1); // the member started again before this was read
  ask(3, 4);
  log->pump();
  got = transport.take<wire::entry_answer>();
  REQUIRE(got.size() == 1);
  CHECK(got[0].index == log_index(4));
}

} // namespace quorumd::node::test::entry_lender_test
