#include "daemon/node/admission.hpp"

#include "daemon/node/fatal_latch.hpp"

#include "tests/consensus/storage/wal_rig.hpp"
#include "tests/daemon/node/members_world.hpp"

#include <chrono>
#include <string>

namespace quorumd::node::test {
namespace {

using namespace std::chrono_literals;

struct door_rig : members_world {
  testing::memory_files disk;
  std::unique_ptr<storage::test::running_wal> wal = storage::test::start_wal(disk, 1);
  fake_transport transport;
  fatal_latch fatal{no_end};
  client_sink client;
  std::uint64_t failures_counted = 0;
  std::string corrupt;
  store_quota quota{state, *this};
  write_failures failures{sinks, failures_counted};
  forwarder forwards{
      {.group = g1, .loop = loop, .transport = transport, .sinks = sinks, .failures = failures, .stages = stages},
      1,
      1s};
  write_path writes{{.loop = loop,
                     .core = core,
                     .soft = soft,
                     .wal = **wal,
                     .transport = transport,
                     .state = state,
                     .quota = quota,
                     .pending = pending,
                     .forwards = forwards,
                     .sinks = sinks,
                     .failures = failures,
                     .stages = stages},
                    {},
                    1'000'000};
  lease_service leases{{.loop = loop, .log = log, .sinks = sinks, .stages = stages, .wake = wake}, {}, 10ms};
  read_path reads{{.loop = loop,
                   .state = state,
                   .accounts = accounts,
                   .leases = leases,
                   .sinks = sinks,
                   .stages = stages,
                   .wake = wake},
                  log_index(),
                  256,
                  {}};
  member_tracker members{{.joined_at = {}, .recovered = {}, .goodbye_ticks = 60},
                         {.self = self,
                          .core = core,
                          .soft = soft,
                          .state = state,
                          .admin = admin,
                          .peers = peers,
                          .observer = *this,
                          .fatal = fatal,
                          .refuse = [](node_id, const std::string&) {},
                          .changed = [](const membership&, const std::vector<wire::member>&) {}}};
  admission door;

  explicit door_rig(bool witness = false)
      : door({.loop = loop,
              .rights = accounts.gate(),
              .writes = writes,
              .reads = reads,
              .members = members,
              .corrupt = corrupt,
              .failures = failures,
              .sinks = sinks,
              .stages = stages,
              .wake = wake},
             witness) {}
  ~door_rig() { reads.detach(); }

  void write(std::uint64_t id) {
    door.admit(write_request{.to = {.sink = &client, .id = id},
                             .deadline = time.now() + 1s,
                             .command = kv::encode_command(arena, kv::put{.key = "k", .value = "v"})});
  }
  void read(std::uint64_t id, bool continues = false, bool needs_data = true) {
    read_request r;
    r.to = {.sink = &client, .id = id, .continues = continues};
    r.deadline = time.now() + 1s;
    r.needs_data = needs_data;
    door.admit(std::move(r));
  }
  std::size_t waiting() const { return writes.size() + reads.size(); }

 private:
  struct silent_hook final : coro::fatal_hook {
    void fatal(coro::fatal_cause, const std::string&) override {}
  };
  inline static silent_hook no_end;
};

} // namespace

TEST_CASE("admission: requests go in, and wait for a leader") {
  door_rig r;
  r.write(1);
  r.read(2);
  CHECK(r.client.heard().empty());
  CHECK(r.waiting() == 2);
}

TEST_CASE("admission: a node that stops finishes answers that are begun, and refuses the rest") {
  door_rig r;
  r.door.close();
  r.write(1);
  r.read(2);
  r.read(3, true);
  CHECK(r.client.heard() == answers{failure(1, request_errc::shutting_down), failure(2, request_errc::shutting_down)});
  CHECK(r.waiting() == 1);
}

TEST_CASE("admission: a corrupt or removed node serves nobody, and says why") {
  door_rig r;
  SUBCASE("corrupt") {
    r.corrupt = "it differs";
    r.write(1);
    r.read(2);
    CHECK(r.client.heard() ==
          answers{failure(1, request_errc::corrupt, "it differs"), failure(2, request_errc::corrupt, "it differs")});
  }
  SUBCASE("removed") {
    r.members.told_removed(log_index(7));
    REQUIRE(r.members.keep_house(5));
    r.write(1);
    r.read(2);
    CHECK(r.client.heard() == answers{failure(1, request_errc::not_leader, r.members.removal()),
                                      failure(2, request_errc::not_leader, r.members.removal())});
  }
  CHECK(r.waiting() == 0);
}

TEST_CASE("admission: a witness answers only what needs no data") {
  door_rig r(true);
  r.read(1);
  CHECK(r.client.heard().size() == 1);
  r.read(2, false, false);
  CHECK(r.client.heard().empty());
  CHECK(r.reads.size() == 1);
}

} // namespace quorumd::node::test
