#include "daemon/node/group/group.hpp"
#include "tests/sim/snapshot_world.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <utility>

// Whole nodes on virtual time: a member lends entries of its log to one that has lost them.
namespace quorumd::sim::lent_entries_test {
namespace {

constexpr std::size_t value_bytes = mebibyte / 4; // the size of the world's values

struct lending {
  lending()
      : w(delegated_snapshots()) {
    w.write(4);
    w.go_on(2s);
    w.write(1);
    nodes = nodes_of(w);
    const log_index last = w.core(nodes.leader).last_index();
    for (const node_id id : w.cluster().ids())
      REQUIRE(w.until([&] { return w.core(id).persisted_index() >= last; }, 10s));
    asked = {.group = group_id(1), .term = w.core(nodes.other).hard().term, .index = w.core(nodes.other).last_index()};
  }
  void ask(std::size_t times) {
    node::peer_event e{.from = nodes.behind, .messages = {}, .hold = {}};
    for (std::size_t i = 0; i < times; ++i) e.messages.emplace_back(asked);
    w.cluster().the_node(nodes.other).the_group().deliver(std::move(e));
  }
  [[nodiscard]] std::uint64_t sent_after(std::size_t times) {
    const std::uint64_t before = w.cluster().network().counters().bytes;
    ask(times);
    w.go_on(1s);
    return w.cluster().network().counters().bytes - before;
  }

  world w;
  three_nodes nodes;
  wire::entry_query asked;
};

} // namespace

// Entries may be large, and stay in memory until they were sent.
TEST_CASE("a member lends one entry at a time, however many are requested") {
  lending l;
  for (int again = 0; again < 2; ++again) {
    const std::uint64_t sent = l.sent_after(50);
    CHECK(sent > value_bytes);
    CHECK(sent < 2 * value_bytes);
  }
}

// An entry with another term is a different one, and compacted entries are not available.
TEST_CASE("a member lends only the requested entry") {
  lending l;
  l.asked.term = l.asked.term.next();
  CHECK(l.sent_after(1) < value_bytes);
  l.w.write(80); // after some of them, the members take snapshots
  REQUIRE(l.w.until([&] { return l.w.core(l.nodes.other).first_index() > l.asked.index; }, 1000s));
  l.w.write(1); // lets the log record the snapshots
  l.w.go_on(5s);
  l.asked.term = l.w.core(l.nodes.other).hard().term;
  CHECK(l.sent_after(1) < value_bytes);
}

// The member waits for the pending read and drops its result.
TEST_CASE("a member can stop while it lends an entry") {
  lending l;
  l.ask(1);
  l.w.cluster().stop(l.nodes.other, 0s, 10'000h);
  l.ask(1);
  CHECK(l.w.until([&] { return l.w.cluster().down(l.nodes.other); }, 100s));
}

} // namespace quorumd::sim::lent_entries_test
