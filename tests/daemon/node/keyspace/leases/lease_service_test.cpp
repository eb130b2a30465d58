#include "daemon/node/keyspace/leases/lease_service.hpp"

#include "tests/daemon/node/node_world.hpp"

#include <chrono>
#include <optional>

namespace quorumd::node::test::lease_service_test {
namespace {

using namespace std::chrono_literals;

struct lease_rig : state_world {
  fake_log log{*this};
  client_sink client;
  keyspace_context context{turns, state, ready, log, no_entry};
  lease_service leases{context, {}};

  lease_rig() {
    apply(kv::raise_level{kv::lease_level});
    leases.attach(state.store());
  }
  ~lease_rig() override { leases.detach(); }

  lease_id grant(std::int64_t ttl_s) {
    apply(kv::grant_lease{.id = lease_id(7), .ttl_s = ttl_s});
    return lease_id(7);
  }
  write_request renewal(std::uint64_t id) {
    return {.to = {.sink = &client, .id = id},
            .deadline = time.now() + 1s,
            .command = kv::encode_command(
                arena, kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_id(7)}),
            .question = true};
  }
  void ask(std::uint64_t id) {
    on_loop([this, id] {
      read_request r = lease_service::as_read(renewal(id));
      leases.answer(r);
    });
  }
};

} // namespace

TEST_CASE("lease service: a leader answers renewals, and ends leases that are not renewed") {
  lease_rig r;
  r.grant(10);
  CHECK(r.leases.follow(true).empty());
  r.leases.keep_time();
  r.time.advance(6s);
  r.ask(1);
  CHECK(r.client.heard() == answers{"wrote 1"});
  r.time.advance(6s);
  r.leases.keep_time();
  CHECK(r.log.take<kv::expire_lease>().empty());
  r.time.advance(4s);
  CHECK(r.leases.due() <= r.time.now());
  r.leases.keep_time();
  const auto over = r.log.take<kv::expire_lease>();
  REQUIRE(over.size() == 1);
  CHECK(over[0].id == lease_id(7));
}

TEST_CASE("lease service: a lease lasts while its renewal waits, and for its full time after that has failed") {
  lease_rig r;
  r.grant(10);
  std::optional waiting = lease_service::as_read(r.renewal(1));
  r.leases.receive(*waiting); // before this node has applied the earlier terms
  CHECK(!r.leases.needs_no_entries(*waiting));
  CHECK(r.leases.follow(true).empty());
  const auto ends_after = [&](coro::duration time) {
    r.time.advance(time);
    r.leases.keep_time();
    return !r.log.take<kv::expire_lease>().empty();
  };
  for (int i = 0; i < 5; ++i) CHECK(!ends_after(7s));
  r.time.advance(2s);
  waiting.reset();
  CHECK(!ends_after(9s));
  CHECK(ends_after(1s));
}

TEST_CASE("lease service: a renewal waits only for the revocation of its own lease") {
  lease_rig r;
  r.grant(10);
  CHECK(r.leases.follow(true).empty());
  read_request renewal = lease_service::as_read(r.renewal(1));
  r.leases.receive(renewal);
  const log_index next = r.state.applied().next();
  r.leases.revocation_proposed(lease_id(8), next);
  CHECK(r.leases.needs_no_entries(renewal));
  r.leases.revocation_proposed(lease_id(7), next);
  for (std::uint64_t id = 100; id < 200; ++id) r.leases.revocation_proposed(lease_id(id), next);
  CHECK(!r.leases.needs_no_entries(renewal));
  r.apply(kv::put{.key = "the revocation was refused", .value = "v"});
  CHECK(r.leases.needs_no_entries(renewal));
}

TEST_CASE("lease service: an end that the log did not take is proposed again a little later") {
  lease_rig r;
  r.grant(2);
  CHECK(r.leases.follow(true).empty());
  r.leases.keep_time();
  r.time.advance(2s);
  r.log.takes = false;
  r.leases.keep_time();
  r.log.takes = true;
  CHECK(r.leases.due() == r.time.now() + 10ms);
  r.leases.keep_time();
  CHECK(r.log.take<kv::expire_lease>().empty());
  r.time.advance(10ms);
  r.leases.keep_time();
  CHECK(r.log.take<kv::expire_lease>().size() == 1);
}

TEST_CASE("lease service: questions of a node that no longer leads go to the next leader") {
  lease_rig r;
  r.grant(10);
  r.ask(1); // it led when the question was confirmed
  CHECK(r.client.heard().empty());
  CHECK(r.leases.size() == 1);
  std::vector<read_request> again = r.leases.follow(false);
  REQUIRE(again.size() == 1);
  CHECK(r.leases.size() == 0);
  const auto write = r.leases.as_write(again[0]);
  REQUIRE(write);
  CHECK(write->question);
  CHECK(write->to.id == 1);
  const auto command = kv::decode_command(std::as_const(write->command).payload());
  REQUIRE(command.has_value());
  CHECK(std::get<kv::lease_question>(command->what).id == lease_id(7));
}

TEST_CASE("lease service: a question that another member forwarded goes on to the next leader too") {
  struct member_sink final : reply_sink {
    void wrote(const reply_to&, const kv::result<kv::reply>&) override {}
    void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
    void failed(const reply_to&, request_errc, std::string_view) override {}
    void flush() override {}
    [[nodiscard]] bool is_for_member() const override { return true; }
  } member;
  lease_rig r;
  read_request q = lease_service::as_read(r.renewal(1));
  q.to.sink = &member;
  CHECK(r.leases.as_write(q));
}

TEST_CASE("lease service: waiting questions end at their deadline, or with the node") {
  lease_rig r;
  r.grant(10);
  r.ask(1);
  r.leases.expire(r.time.now() + 1s);
  CHECK(r.client.heard() == answers{failure(1, request_errc::timeout)});
  r.ask(2);
  r.leases.end();
  CHECK(r.client.heard() == answers{failure(2, request_errc::shutting_down)});
}

} // namespace quorumd::node::test::lease_service_test
