#include "daemon/node/control/group_router.hpp"
#include "daemon/node/keyspace/tenants/tenant_stores.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"
#include "tests/daemon/node/group/group_rig.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::node::test::keyspace_set_test {
namespace {

using client::keyspace_action;

/// A member that begins with a state is ready at once (see readiness), and the catalog answers only then.
std::unique_ptr<kv::store> store_after_first_entry() {
  auto s = std::make_unique<kv::store>(kv::options{});
  s->skip(log_index(1));
  return s;
}

struct keyspaces_rig : group_rig, group_lookup {
  group_router router{the_group.keyspaces(), *this};

  [[nodiscard]] group* running(group_id) const override { return nullptr; }

  /// The log begins as Raft's does, with an entry of the leader and the level.
  keyspaces_rig()
      : group_rig(store_after_first_entry()) {
    write({}, 2, kv::raise_level{kv::keyspace_level});
    (void)client.heard();
  }

  keyspaces_answer ask(const client::keyspace_request& r, const credentials_ref& by = of_the_member()) {
    keyspaces_answer got{.error = request_errc::timeout};
    on_loop([&] {
      the_group.call(
          [&](keyspace&) { router.ask(r, by, time.now() + 1s, [&](const keyspaces_answer& a) { got = a; }); });
    });
    return got;
  }
  kv::keyspace_id create(const std::string& name, const client::keyspace_settings& settings = {}) {
    const keyspaces_answer made = ask({.action = keyspace_action::create, .name = name, .settings = settings});
    REQUIRE_MESSAGE(made.reply.rows.size() == 1, made.text);
    return made.reply.rows.front().id;
  }
  void write(kv::keyspace_id in, std::uint64_t id, const kv::command& c) {
    std::vector<write_request> batch(1);
    batch[0] = {.to = {.sink = &client, .id = id},
                .deadline = time.now() + 1s,
                .command = kv::encode_command(arena, c),
                .grows = may_grow(c),
                .keyspace = in};
    on_loop([&] { the_group.submit(batch); });
  }
  [[nodiscard]] const kv::store& store(kv::keyspace_id id) { return the_group.queues().find(id)->store(); }
  [[nodiscard]] std::string value(kv::keyspace_id id) {
    const auto found = store(id).range({.key = "k"});
    return found->kvs.empty() ? "" : std::string(found->kvs.front().value);
  }
  /// Reserves the keyspace, loads the blocks, and returns the last answer.
  keyspaces_answer load(const std::string& name, const std::vector<std::string>& blocks) {
    client::keyspace_request r{.action = keyspace_action::reserve, .name = name};
    r.id = ask(r).reply.rows.at(0).id;
    r.action = keyspace_action::load;
    for (; r.part != blocks.size(); ++r.part) {
      r.bytes = blocks[r.part];
      REQUIRE(ask(r).error == request_errc::none);
    }
    r.action = keyspace_action::finish;
    REQUIRE(ask(r).reply.rows.at(0).record.state == client::keyspace_state::building);
    return ask(r);
  }
};

std::vector<std::string> blocks_of(kv::store& s) {
  std::vector<std::string> all;
  wire::byte_buffer block;
  for (state_blocks blocks(s, membership()); !blocks.done();) {
    blocks.next(block, 4096);
    all.emplace_back(reinterpret_cast<const char*>(block.bytes().data()), block.size());
  }
  return all;
}

} // namespace

TEST_CASE("keyspaces: each has its own keys and revisions") {
  keyspaces_rig r;
  const kv::keyspace_id blue = r.create("blue");
  const kv::keyspace_id green = r.create("green");
  r.write(blue, 1, kv::put{.key = "k", .value = "first"});
  r.write(blue, 2, kv::put{.key = "k", .value = "blue"});
  r.write(green, 3, kv::put{.key = "k", .value = "green"});
  CHECK(r.client.heard() == answers{"wrote 1", "wrote 2", "wrote 3"});
  CHECK(r.value(blue) == "blue");
  CHECK(r.value(green) == "green");
  CHECK(r.value({}).empty());
  CHECK(r.store(blue).current() == revision(3));
  CHECK(r.store(green).current() == revision(2));
  CHECK(r.ask({.action = keyspace_action::create, .name = "blue"}).text == "the keyspace blue exists already");
}

TEST_CASE("keyspaces: a member that stops waits for a tenant's answer of several pages") {
  keyspaces_rig r;
  const kv::keyspace_id blue = r.create("blue");
  for (const char* key : {"a", "b"}) r.write(blue, 1, kv::put{.key = key, .value = "value"});
  std::vector<read_request> batch(1);
  batch[0] = {
      .to = {.sink = &r.client, .id = 2}, .deadline = r.time.now() + 1s, .range = {.key = "a", .range_end = "z"}};
  batch[0].keyspace = blue;
  batch[0].paging = {.measure = [](const kv::key_value_view& v) { return v.value.size(); }, .room = 1};
  r.on_loop([&] { r.the_group.submit(batch); });
  coro::task_group draining(r.loop);
  r.on_loop([&] { draining.spawn(r.the_group.drain(1s)); });
  CHECK(draining.alive() == 1);
  r.on_loop([&] { draining.cancel(); });
}

TEST_CASE("keyspaces: a name that comes again has another id, and takes no write for the old one") {
  keyspaces_rig r;
  const kv::keyspace_id old = r.create("blue");
  r.write(old, 1, kv::put{.key = "k", .value = "old"});
  CHECK(r.ask({.action = keyspace_action::remove, .name = "blue"}).error == request_errc::none);
  const kv::keyspace_id again = r.create("blue");
  CHECK(again != old);
  r.write(old, 2, kv::put{.key = "k", .value = "late"});
  CHECK(r.client.heard() == answers{"wrote 1", failure(2, request_errc::refused, keyspace_deleted)});
  CHECK(r.value(again).empty());
  CHECK(r.value({}).empty());
  CHECK(r.ask({.action = keyspace_action::remove, .name = "blue", .id = old}).error == request_errc::refused);
}

TEST_CASE("keyspaces: a certificate belongs to one keyspace, and never falls back to default") {
  keyspaces_rig r;
  const tenant_table& directory = r.the_group.tenants();
  r.create("blue", {.certificates = {"api"}});
  CHECK(directory.claim_on("api") == "blue");
  CHECK_FALSE(directory.claim_on("other"));
  CHECK(r.ask({.action = keyspace_action::create, .name = "green", .settings = {.certificates = {"api"}}}).error ==
        request_errc::refused);
  r.ask({.action = keyspace_action::remove, .name = "blue"});
  CHECK(directory.claim_on("api") == "blue"); // the claim stays, and group_set compares it with the record
  r.create("green", {.certificates = {"api"}});
  CHECK(directory.claim_on("api") == "green");
}

TEST_CASE("keyspaces: a client of default without a user neither sees nor changes them") {
  keyspaces_rig r;
  r.create("blue");
  CHECK(r.ask({.action = keyspace_action::list}, {}).error == request_errc::refused);
  CHECK(r.ask({.action = keyspace_action::remove, .name = "blue"}, {}).error == request_errc::refused);
  CHECK(r.ask({.action = keyspace_action::list}).reply.total == 1);
}

TEST_CASE("keyspaces: only the operator changes the quota") {
  keyspaces_rig r;
  const kv::keyspace_id blue = r.create("blue");
  r.write(blue, 1, kv::configure{.quota_bytes = 0});
  CHECK(r.client.heard().at(0).starts_with(failure(1, request_errc::refused)));
  CHECK(r.store(blue).settings()->quota_bytes == client::keyspace_settings().quota_bytes);

  const client::keyspace_request less{.action = keyspace_action::update,
                                      .name = "blue",
                                      .id = blue,
                                      .settings = {.quota_bytes = client::keyspace_quota_least}};
  CHECK(r.ask(less).error == request_errc::none);
  CHECK(r.store(blue).settings()->quota_bytes == client::keyspace_quota_least);
  CHECK(r.ask(less).error == request_errc::refused); // it has other settings than `before`
}

TEST_CASE("keyspaces: a loaded one keeps its revisions, and counts entries above the indexes of its snapshot") {
  kv::store from({});
  (void)from.apply(log_index(5000), kv::raise_level{kv::link_level});
  (void)from.apply(log_index(5001), kv::grant_lease{.id = lease_id(7), .ttl_s = 60});
  for (std::uint64_t i = 0; i != 200; ++i)
    (void)from.apply(log_index(5002 + i), kv::put{.key = "k", .value = "v", .lease = lease_id(7)});
  std::vector<std::string> blocks = blocks_of(from);

  keyspaces_rig r;
  const client::keyspace_row row = r.load("blue", blocks).reply.rows.at(0);
  CHECK(row.record.state == client::keyspace_state::ready);
  CHECK(r.store(row.id).keys_hash() == from.keys_hash());
  r.write(row.id, 1, kv::grant_lease{.id = lease_id(8), .ttl_s = 60});
  CHECK(r.store(row.id).leases().find(lease_id(8))->granted > from.applied());

  blocks.pop_back();
  CHECK(r.load("green", blocks).text.starts_with("the parts are no whole snapshot"));
}

TEST_CASE("keyspaces: the keys of a loaded one are indexed in several steps") {
  kv::store from({});
  for (int n = 0; n != 30'000; ++n) (void)from.apply(from.applied().next(), kv::put{.key = std::to_string(n)});
  kv::store parts({});
  std::uint32_t count = 0;
  for (const std::string& block : blocks_of(from))
    REQUIRE(parts.apply(parts.applied().next(), kv::put{.key = part_key(count++), .value = block}).has_value());
  part_reader reader({}, 100'000'000);
  std::uint32_t steps = 0;
  while (reader.read_on(parts)) ++steps;
  CHECK(steps > 2 * count + 10); // it reads each part twice
  CHECK(reader.finish()->keys_hash() == from.keys_hash());
}

TEST_CASE("keyspaces: a snapshot has all of them as they were when it began") {
  keyspaces_rig r;
  const kv::keyspace_id blue = r.create("blue");
  const kv::keyspace_id green = r.create("green");
  r.write(blue, 1, kv::put{.key = "k", .value = "before"});
  state_builder builder;
  coro::event arrived(r.loop);
  std::optional<group_blocks> blocks;
  r.on_loop([&] { blocks.emplace(r.order->machine().queues(), arrived); });
  r.write(blue, 2, kv::put{.key = "k", .value = "after"});
  r.ask({.action = keyspace_action::remove, .name = "green"});
  for (wire::byte_buffer block; !blocks->done();) {
    blocks->next(block, 4096);
    REQUIRE(builder.take(block.bytes()).has_value());
  }
  const auto state = builder.finish();
  REQUIRE(state.has_value());
  REQUIRE(state->tenants.size() == 3);
  CHECK(state->tenants[1].store->range({.key = "k"})->kvs.at(0).value == "before");
  CHECK(state->tenants[2].id == green);
}

} // namespace quorumd::node::test::keyspace_set_test
