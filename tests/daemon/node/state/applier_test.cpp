#include "daemon/node/state/applier.hpp"

#include "consensus/types/little_endian.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace applier_test {

using namespace quorumd;
using namespace quorumd::node;

namespace {

struct machine final : observer {
  std::vector<log_index> seen;
  sink_set sinks;
  pending_table pending{sinks};
  chunk_arena arena;
  applier state;

  explicit machine(bool witness = false)
      : state({.store = std::make_unique<kv::store>(kv::options{}), .members = {}}, witness, pending, sinks, *this,
              {}) {}

  void entry_applied(const entry& e, const kv::store&) override { seen.push_back(e.index()); }
  /// The next entry, with the command's payload or with the given bytes.
  entry next(entry_kind kind, std::span<const std::byte> payload) {
    return entry::make(group_id(1), term(3), state.applied().next(), kind, payload);
  }
  bool apply(entry e) {
    std::vector<entry> committed{std::move(e)};
    state.take(committed);
    state.proceed(1000);
    return state.idle();
  }
  bool apply_put() {
    const proposal p = kv::encode_command(arena, kv::put{.key = "key", .value = "value"});
    return apply(next(entry_kind::command, p.payload()));
  }
};

} // namespace

// Commands are decoded a few at a time. Entries of other kinds and large commands end such a run.
TEST_CASE("each of many entries that are committed together is applied as its own command") {
  machine m;
  std::vector<entry> committed;
  std::vector<std::string> values(100);
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (i % 23 != 7) values[i] = std::to_string(i) + std::string(i % 31 == 0 ? 5000 : 0, 'v');
    const proposal p = kv::encode_command(m.arena, kv::put{.key = std::to_string(i), .value = values[i]});
    committed.push_back(values[i].empty()
                            ? entry::make(group_id(1), term(3), log_index(i + 1), entry_kind::leader_start, {})
                            : entry::make(group_id(1), term(3), log_index(i + 1), entry_kind::command, p.payload()));
  }
  m.state.take(committed);
  SUBCASE("in slices") {
    while (!m.state.idle()) m.state.proceed(3);
    for (std::size_t i = 0; i < values.size(); ++i) {
      const auto found = m.state.store().range({.key = std::to_string(i)});
      CHECK((found->kvs.empty() ? "" : found->kvs[0].value) == values[i]);
    }
  }
  SUBCASE("unless a snapshot replaces the rest") {
    m.state.proceed(2);
    auto store = std::make_unique<kv::store>(kv::options{});
    for (std::size_t i = 1; i <= values.size(); ++i)
      REQUIRE(store->apply(log_index(i), kv::put{.key = "old"}).has_value());
    (void)m.state.replace({.store = std::move(store), .members = {}});
    REQUIRE(m.apply_put());
    CHECK(m.state.store().range({.key = "key"})->kvs.size() == 1);
    CHECK(m.state.store().keys() == 2);
  }
}

// So it is in a replay, and at a follower that catches up: nothing else runs between the entries.
TEST_CASE("a long run of entries needs no more memory than the history between two compactions") {
  machine m;
  const std::string value(256, 'v');
  std::vector<entry> committed;
  for (std::uint64_t i = 1, puts = 0; i <= 20'000; ++i) {
    const kv::command c = i % 1000 == 0 ? kv::command(kv::compact{.revision = revision(puts), .automatic = true})
                                        : kv::put{.key = "key", .value = value};
    puts += i % 1000 == 0 ? 0 : 1;
    const proposal p = kv::encode_command(m.arena, c);
    committed.push_back(entry::make(group_id(1), term(3), log_index(i), entry_kind::command, p.payload()));
  }
  m.state.take(committed);
  std::uint64_t most = 0;
  while (!m.state.idle()) {
    m.state.proceed(256);
    most = std::max(most, m.state.store().held_bytes());
  }
  CHECK(m.state.store().compacted() > revision(19'000));
  CHECK(most < 1500 * value.size());
}

// An entry of a later version is committed. This node applies neither it nor later entries, and reports the reason. Its
// state stays unchanged.
TEST_CASE("an entry that this version does not know stops the state machine") {
  machine m;
  REQUIRE(m.apply_put());
  const std::uint64_t before = m.state.store().content_hash();
  std::string what;
  entry unknown;
  SUBCASE("another kind of entry") {
    unknown = m.next(static_cast<entry_kind>(7), {});
    what = "it is of the unknown kind 7";
  }
  SUBCASE("a withheld command on a node that is not a witness") {
    unknown = m.next(entry_kind::withheld, {});
    what = "it was withheld, as from a witness, and this node is none";
  }
  SUBCASE("another kind of command") {
    proposal p = kv::encode_command(m.arena, kv::put{.key = "other", .value = "value"});
    store_le<std::uint16_t>(p.payload().data() + 8, 40);
    unknown = m.next(entry_kind::command, std::as_const(p).payload());
    what = "a command is of an unknown kind";
  }
  SUBCASE("a command that needs a later version") {
    proposal p = kv::encode_command(m.arena, kv::put{.key = "other", .value = "value"});
    store_le<std::uint16_t>(p.payload().data() + 10, 40);
    unknown = m.next(entry_kind::command, std::as_const(p).payload());
    what = "a command has version 40";
  }
  SUBCASE("a change of the members in another format") {
    std::vector<std::byte> change = membership::encode(node_id(1), incarnation(5));
    store_le<std::uint16_t>(change.data(), 40);
    unknown = m.next(entry_kind::incarnations, change);
    what = "the members' incarnations are in an unknown form";
  }
  SUBCASE("members with details in another format") {
    configuration c;
    c.voters = {node_id(1)};
    unknown = m.next(entry_kind::members, encode_configuration(c, std::vector<std::byte>(4, std::byte{9})));
    what = "a change of the members is in an unknown form";
  }
  CHECK_FALSE(m.apply(unknown));
  REQUIRE(m.state.stopped_at());
  CHECK(m.state.stopped_at()->message().starts_with("entry 2 of the log (term 3)"));
  CHECK(m.state.stopped_at()->part.contains(what));
  CHECK(m.state.applied() == log_index(1));
  CHECK(m.state.store().content_hash() == before);
  CHECK(m.state.members() == membership());

  CHECK(m.state.proceed(1000) == 0);
  CHECK(m.state.applied() == log_index(1));
  CHECK(m.seen == std::vector{log_index(1)});
}

// A member that does not know that this node is a witness may still send commands.
TEST_CASE("a witness skips commands and follows the members") {
  machine m(true);
  REQUIRE(m.apply_put());
  REQUIRE(m.apply(m.next(entry_kind::withheld, {})));
  REQUIRE(m.apply(m.next(entry_kind::incarnations, membership::encode(node_id(1), incarnation(5)))));
  CHECK(m.state.applied() == log_index(3));
  CHECK(m.state.store().keys() == 0);
  CHECK(m.state.members().recorded(node_id(1)) == incarnation(5));
  CHECK(m.state.marks().empty()); // nothing to compare with others
}

// Members at different indexes need a common one to compare. So they mark their state at regular indexes, and at the
// current one.
TEST_CASE("the state is marked at common indexes") {
  machine m;
  const auto run_to = [&m](std::uint64_t index) {
    while (m.state.applied() < log_index(index)) REQUIRE(m.apply_put());
  };
  run_to(10);
  REQUIRE(m.state.marks().size() == 1);
  CHECK(m.state.marks().back() ==
        client::state_mark{log_index(10), m.state.store().content_hash(), m.state.store().current()});
  run_to(applier::mark_interval);
  const client::state_mark then{m.state.applied(), m.state.store().content_hash(), m.state.store().current()};
  run_to(applier::mark_interval + 5);
  REQUIRE(m.state.marks().size() == 2);
  CHECK(m.state.marks().front() == then);
  CHECK(m.state.marks().back().index == log_index(applier::mark_interval + 5));
  run_to(applier::mark_interval * 100);
  CHECK(m.state.marks().size() == client::state_marks_max - 1);
  run_to(applier::mark_interval * 100 + 1);
  CHECK(m.state.marks().size() == client::state_marks_max);
  CHECK(m.state.marks().front().index == log_index(applier::mark_interval * (102 - client::state_marks_max)));

  // The new state has marks of its own. The caller frees the old one.
  const kv::store* old = &m.state.store();
  auto store = std::make_unique<kv::store>(kv::options{});
  for (std::uint64_t i = 1; i <= applier::mark_interval * 200; ++i)
    REQUIRE(store->apply(log_index(i), kv::put{.key = "k", .value = "v"}).has_value());
  const applier::state replaced = m.state.replace({.store = std::move(store), .members = {}});
  CHECK(replaced.store.get() == old);
  CHECK(m.state.marks().size() == 1);
}

} // namespace applier_test
