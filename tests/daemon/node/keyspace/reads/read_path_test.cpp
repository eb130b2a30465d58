#include "daemon/node/keyspace/reads/read_path.hpp"

#include "tests/daemon/node/group/group_rig.hpp"
#include "tests/daemon/node/node_world.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace quorumd::node::test::read_path_test {
namespace {

using namespace std::chrono_literals;

struct path_rig : state_world {
  fake_log log{*this};
  client_sink client;
  keyspace_context context{turns, state, ready, log, no_entry};
  lease_service leases{context, {}};
  lone_cluster alone;
  read_path reads;

  explicit path_rig(std::uint64_t recovered = 0, std::size_t slice_cost = 256)
      : reads(context, alone, accounts, leases, log_index(recovered), slice_cost, {}) {
    leases.attach(state.store());
  }
  ~path_rig() override {
    reads.detach();
    leases.detach();
  }

  read_request request(std::uint64_t id, std::string_view key = "key", std::string_view end = {}) {
    read_request r;
    r.to = {.sink = &client, .id = id};
    r.deadline = time.now() + 1s;
    r.range = {.key = key, .range_end = end};
    return r;
  }
  void add(read_request r) { reads.add(std::move(r), coro::boot_point()); }
  answers serve(coro::duration at_most = 1ms) {
    on_loop([this, at_most] { reads.serve(at_most); });
    return client.heard();
  }
};

} // namespace

TEST_CASE("read path: a linearizable read waits for its index, and until that is applied") {
  path_rig r;
  r.add(r.request(1));
  CHECK(r.serve().empty());
  REQUIRE(r.reads.queue().has_gathered());
  r.reads.queue().ask(1, {});
  r.reads.confirmed(1, log_index(2));
  CHECK(r.serve().empty());
  r.apply(kv::put{.key = "key", .value = "1"});
  r.apply(kv::put{.key = "key", .value = "2"});
  r.reads.applied(r.state.applied());
  CHECK(r.serve() == answers{"ranged 1"});
  CHECK(r.reads.size() == 0);
}

TEST_CASE("read path: without room, small replies and cursors are made, and large replies wait") {
  struct full_client final : reply_sink {
    std::string heard;
    bool room = false;
    void wrote(const reply_to&, const kv::result<kv::reply>&) override {}
    void ranged(const reply_to& to, const kv::result<kv::range_reply>& r) override {
      heard += std::to_string(to.id) + ':' + std::to_string(r->kvs.size()) + '+' + std::to_string(r->rest.keys) + ' ';
    }
    void failed(const reply_to&, request_errc, std::string_view) override {}
    void flush() override {}
    [[nodiscard]] bool has_room(const reply_to&) const override { return room; }
    [[nodiscard]] bool has_spare_room(const reply_to&, std::size_t bytes) const override {
      return bytes <= small_reply_bytes;
    }
  } client;
  path_rig r;
  r.apply(kv::put{.key = "large", .value = std::string(2 * small_reply_bytes, 'v')});
  r.apply(kv::put{.key = "small", .value = "v"});
  const auto read = [&](std::uint32_t id, std::string_view key, std::string_view end, bool in_pages) {
    read_request one = r.request(id, key, end);
    one.to = {.sink = &client, .slot = id, .id = id};
    if (in_pages) one.paging.measure = [](const kv::key_value_view& v) { return v.value.size(); };
    r.reads.serve_now(std::move(one));
    r.serve();
  };
  read(1, "large", "", false);
  read(2, "a", "z", false);
  read(3, "small", "", false);
  read(4, "s", "z", false);
  read(5, "large", "", true);
  read(6, "a", "z", true);
  CHECK(std::exchange(client.heard, {}) == "3:1+0 4:1+0 5:0+1 6:0+2 ");
  CHECK(r.reads.has_pages_left());
  client.room = true;
  r.reads.room_returned();
  r.serve();
  CHECK(client.heard == "1:1+0 2:2+0 ");
}

// Before its restart, this node may have answered reads from a later state.
TEST_CASE("read path: a stale read never sees less than what was known committed at the start") {
  path_rig r(1);
  read_request stale = r.request(1);
  stale.stale = true;
  r.add(std::move(stale));
  CHECK(r.serve().empty());
  r.apply(kv::put{.key = "key", .value = "1"});
  r.reads.applied(r.state.applied());
  CHECK(r.serve() == answers{"ranged 1"});
}

TEST_CASE("read path: a large read goes on over several turns, and begins again if a snapshot replaces the state") {
  path_rig r(0, 10);
  for (int i = 0; i < 100; ++i) r.apply(kv::put{.key = "key" + std::to_string(i), .value = "v"});
  r.reads.serve_now(r.request(1, "key", "l"));
  CHECK(r.serve(0ms).empty());
  r.reads.begin_anew();
  int slices = 0;
  answers heard;
  for (; r.reads.size() != 0; ++slices) heard = r.serve(0ms);
  CHECK(slices >= 10);
  CHECK(heard == answers{"ranged 1"});
}

TEST_CASE("read path: a page whose revision a snapshot took may be asked again, and is not called compacted") {
  path_rig r;
  for (int i = 0; i < 3; ++i) r.apply(kv::put{.key = "key", .value = "v"});
  const revision first_page = r.state.store().current();
  r.reads.begin_anew();
  for (int i = 0; i < 3; ++i) r.apply(kv::put{.key = "key", .value = "v"});
  r.apply(kv::compact{r.state.store().current()});
  const auto read_at = [&](std::uint64_t id, revision at, bool continues) {
    read_request page = r.request(id, "key", "l");
    page.range.revision = at;
    page.to.continues = continues;
    r.reads.serve_now(std::move(page));
    return r.serve();
  };
  CHECK(read_at(1, first_page, true) ==
        answers{failure(1, request_errc::timeout, "this member installed a snapshot during the answer: ask again")});
  // The store answers these: the client named the revision itself, or its answer began after the snapshot.
  CHECK(read_at(2, first_page, false) == answers{"ranged 2"});
  CHECK(read_at(3, first_page.next(), true) == answers{"ranged 3"});
}

TEST_CASE("read path: every waiting read is answered at the end") {
  path_rig r;
  r.add(r.request(1));
  r.reads.serve_now(r.request(2));
  r.reads.end();
  CHECK(r.client.heard() == answers{failure(1, request_errc::shutting_down), failure(2, request_errc::shutting_down)});
  CHECK(r.reads.size() == 0);
}

} // namespace quorumd::node::test::read_path_test
