#include "daemon/node/raft/log_driver.hpp"

#include "tests/daemon/node/fake_producer.hpp"
#include "tests/daemon/node/raft_world.hpp"

#include <string>
#include <variant>
#include <vector>

namespace quorumd::node::test::log_driver_test {
namespace {

/// A follower whose log writes when the test says so.
struct driver_rig : raft_world {
  driver_rig()
      : raft_world({.members = {.voters = {n1, n2}}}) {}

  std::vector<node_id> witnesses;
  fake_producer producer;
  snapshot_pace pace{loop, producer, 0};
  log_driver driver{turns, options.gather_max, core, outside.transport, outside.wal, witnesses, pace};

  /// The leader appends an entry: the acknowledgement depends on the write.
  raft::ready append() {
    raft::append_request m;
    m.term = term(1);
    m.entries = {entry::make(g1, term(1), log_index(1), entry_kind::command, {})};
    core.step(n2, std::move(m));
    raft::ready r;
    core.take(r);
    return r;
  }
  std::size_t acknowledged() {
    std::size_t n = 0;
    for (const wire::raft_message& m : transport.take<wire::raft_message>())
      if (const auto* r = std::get_if<raft::append_response>(&m.body)) n += r->accepted && r->match == log_index(1);
    return n;
  }
};

std::vector<std::byte> bytes_of(const std::string& text) {
  const auto bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

raft::outgoing append_to(node_id id, const std::vector<entry>& entries) {
  raft::append_request m;
  m.term = term(3);
  m.entries = entries;
  return {id, std::move(m)};
}

const std::vector<entry>& entries_of(const raft::outgoing& o) {
  return std::get<raft::append_request>(o.message).entries;
}

} // namespace

// An acknowledgement of an entry that a crash can still lose would break the commit rule.
TEST_CASE("log driver: a message that depends on a write leaves when the write is durable") {
  driver_rig r;
  raft::ready out = r.append();
  REQUIRE(out.number);
  REQUIRE_FALSE(out.after_persist.empty());
  const raft::write_number number = out.number;
  r.driver.persist(out);
  CHECK(r.acknowledged() == 0);
  r.wal->pump();
  REQUIRE(r.wal->done.persisted[g1] == number);
  r.driver.persisted(number);
  CHECK(r.acknowledged() == 1);
  CHECK(r.core.persisted_index() == log_index(1));
}

TEST_CASE("log driver: a log that cannot be written ends the node, with the right cause") {
  driver_rig r;
  r.driver.failed(storage::error(storage::error_code::io, "/data/wal/1.log", "no more"));
  r.driver.failed(storage::error(storage::error_code::corrupt, "/data/wal/1.log", "damaged"));
  CHECK(r.ended.causes == std::vector{coro::fatal_cause::disk, coro::fatal_cause::corruption});
}

TEST_CASE("witness: commands are taken out of its appends, and nothing else") {
  const std::vector<entry> all{entry::make(g1, term(2), log_index(4), entry_kind::command, bytes_of("secret")),
                               entry::make(g1, term(2), log_index(5), entry_kind::incarnations, bytes_of("on record")),
                               entry::make(g1, term(3), log_index(6), entry_kind::members, bytes_of("members")),
                               entry::make(g1, term(3), log_index(7), entry_kind::leader_start, {})};
  std::vector<raft::outgoing> messages{append_to(n2, all), append_to(n3, all)};
  withhold(g1, messages, {n3});
  for (std::size_t i = 0; i < all.size(); ++i) {
    CAPTURE(i);
    CHECK(entries_of(messages[0])[i].encoded().data() == all[i].encoded().data());
    const entry& kept = entries_of(messages[1])[i];
    CHECK(kept.index() == all[i].index());
    CHECK(kept.term() == all[i].term());
    CHECK(kept.kind() == (i == 0 ? entry_kind::withheld : all[i].kind()));
    CHECK(kept.payload().size() == (i == 0 ? 0 : all[i].payload().size()));
  }
}

} // namespace quorumd::node::test::log_driver_test
