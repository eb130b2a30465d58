#include "daemon/api/auth/guest_status.hpp"
#include "tests/daemon/api/etcd/rights_rig.hpp"

#include "health.pb.h"

#include <algorithm>
#include <list>
#include <set>
#include <vector>

// Strangers and users without a role try to use up what all clients share.
namespace quorumd::testing::guests_test {
namespace {

etcdserverpb::WatchRequest watch_of_k() {
  etcdserverpb::WatchRequest w;
  w.mutable_create_request()->set_key("k");
  return w;
}

/// Root watches on a connection that has shown nothing before.
bool root_can_watch(rights_rig& r) {
  grpc_client fresh(at(r.rig));
  const std::int32_t id = fresh.begin("/etcdserverpb.Watch/Watch", grpc_client::framed(watch_of_k()), r.root, false);
  const auto created = fresh.next<etcdserverpb::WatchResponse>(id);
  return created.created() && !created.canceled();
}

std::uint64_t log_end(rights_rig& r) {
  return r.ask("Maintenance/Status", etcdserverpb::StatusRequest(), r.root)
      .as<etcdserverpb::StatusResponse>()
      .raftindex();
}

} // namespace

TEST_CASE("guests: their long calls leave half of the memory for watches") {
  rights_rig r({}, {}, {.watches_bytes_max = std::size_t{256} * 1024});
  grpc_client::headers by;
  SUBCASE("a stranger") {}
  SUBCASE("a made-up token") {
    by = {{"token", "abcdefghijklmnop.3"}};
  }
  SUBCASE("a user without a role") {
    by = r.none;
  }
  const std::pair<const char*, std::string> calls[]{
      {"/grpc.health.v1.Health/Watch", grpc_client::framed(grpc::health::v1::HealthCheckRequest())},
      {"/etcdserverpb.Watch/Watch", grpc_client::framed(etcdserverpb::WatchRequest())},
      {"/etcdserverpb.Lease/LeaseKeepAlive", std::string(1, '\0')}};
  for (const auto& [path, body] : calls) {
    CAPTURE(path);
    grpc_client guest(at(r.rig));
    std::int32_t last = 0;
    for (int i = 0; i < 400; ++i) {
      last = guest.begin(path, body, by, std::string_view(path).starts_with("/grpc"));
      if (i % 50 == 49) REQUIRE(guest.call("/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest()).ok());
    }
    CHECK_FALSE(guest.wait(last, 2s).code.empty());
    CHECK(root_can_watch(r));
  }
}

TEST_CASE("guests: long calls from before authentication began make room") {
  rights_rig r({}, {}, {.watches_bytes_max = std::size_t{256} * 1024});
  r.must("Auth/AuthDisable", etcdserverpb::AuthDisableRequest());
  grpc_client early(at(r.rig));
  std::int32_t last = 0;
  for (int i = 0; i < 200; ++i)
    last = early.begin("/grpc.health.v1.Health/Watch", grpc_client::framed(grpc::health::v1::HealthCheckRequest()));
  REQUIRE_FALSE(early.wait(last).code.empty());
  r.root.clear();
  r.must("Auth/AuthEnable", etcdserverpb::AuthEnableRequest());
  r.root = r.log_in("root");
  CHECK(comes_true([&] { return root_can_watch(r); }));
}

TEST_CASE("guests: their incomplete requests leave half of the memory for requests") {
  rights_rig r({}, {}, {.queues_bytes_max = std::size_t{4} * 1024 * 1024});
  std::list<grpc_client> guests;
  for (int i = 0; i < 24; ++i) {
    grpc_client& guest = guests.emplace_back(at(r.rig));
    guest.begin("/etcdserverpb.KV/Put", std::string(100'000, '\0'), {}, false);
    for (int turn = 0; turn < 5; ++turn) guest.turn(1ms);
  }
  CHECK(r.put("k", r.root, std::string(500'000, 'v')).ok());
  grpc_client fresh(at(r.rig));
  etcdserverpb::AuthenticateRequest who;
  who.set_name("u");
  who.set_password("password of u");
  CHECK(fresh.call("/etcdserverpb.Auth/Authenticate", who).ok());
  // A large first request passes while its token is examined. A guest that tries the same is closed.
  etcdserverpb::PutRequest first;
  first.set_key("k");
  first.set_value(std::string(200'000, 'v'));
  CHECK(grpc_client(at(r.rig)).call("/etcdserverpb.KV/Put", first, r.u).ok());
  const std::size_t before = r.rig.held_bytes();
  grpc_client pretender(at(r.rig));
  pretender.begin("/etcdserverpb.KV/Put", std::string(200'000, '\0'), r.none, false);
  for (int turn = 0; turn < 5; ++turn) pretender.turn(10ms);
  CHECK(comes_true([&] { return r.rig.held_bytes() <= before; }));
}

TEST_CASE("guests: their connections make room when places are scarce") {
  rights_rig r({}, {}, {.clients_max = 16, .local_clients_more = 0});
  REQUIRE(r.put("k", r.u).ok());
  std::list<grpc_client> guests;
  while (r.rig.connections() < 16)
    REQUIRE(
        guests.emplace_back(at(r.rig)).call("/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest()).ok());
  CHECK(comes_true([&] { return r.rig.connections() <= 14; }));
  CHECK(r.put("k", r.u).ok());
  CHECK(root_can_watch(r));
}

TEST_CASE("guests: wrong passwords that wait keep no place") {
  rights_rig r({}, {}, {.clients_max = 8, .local_clients_more = 0});
  REQUIRE(r.put("k", r.u).ok());
  etcdserverpb::AuthenticateRequest guess;
  guess.set_name("u");
  std::list<grpc_client> guests;
  while (r.rig.connections() < 8) {
    grpc_client& guest = guests.emplace_back(at(r.rig));
    REQUIRE(guest.call("/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest()).ok());
  }
  CHECK(comes_true([&] {
    for (grpc_client& guest : guests) {
      guest.begin("/etcdserverpb.Auth/Authenticate", grpc_client::framed(guess));
      guest.turn(20ms);
    }
    return r.rig.bad_clients() != 0;
  }));
}

TEST_CASE("guests: a write without the right does not enter the log") {
  rights_rig r;
  const std::uint64_t before = log_end(r);
  etcdserverpb::DeleteRangeRequest large;
  large.set_key(std::string(1'500'000, 'z'));
  CHECK(r.ask("KV/DeleteRange", large).text == user_needed);
  CHECK(r.ask("KV/DeleteRange", large, {{"token", "abcdefghijklmnop.3"}}).text == bad_token);
  CHECK(r.ask("KV/DeleteRange", large, r.none).text == permission_denied);
  CHECK(r.put("z", r.u).text == permission_denied);
  CHECK(log_end(r) == before);
}

TEST_CASE("guests: a user who logs in again and again gets a share of the tokens, and each of them works") {
  rights_rig r;
  etcdserverpb::AuthenticateRequest who;
  who.set_name("none");
  who.set_password("password of none");
  std::vector<std::int32_t> calls(1500);
  for (std::int32_t& id : calls) id = r.client.begin("/etcdserverpb.Auth/Authenticate", grpc_client::framed(who));
  std::set<std::string> tokens;
  for (const std::int32_t id : calls) {
    const auto answer = r.client.wait(id);
    REQUIRE_MESSAGE(answer.ok(), answer.text);
    tokens.insert(answer.as<etcdserverpb::AuthenticateResponse>().token());
  }
  CHECK(tokens.size() <= 1024);
  const std::uint64_t before = log_end(r);
  CHECK(r.ask("Maintenance/Status", etcdserverpb::StatusRequest(), r.log_in("none")).ok());
  CHECK(log_end(r) == before);
  // The token that is handed out again ends with the password.
  etcdserverpb::AuthUserChangePasswordRequest change;
  change.set_name("none");
  change.set_password("another");
  r.must("Auth/UserChangePassword", change);
  CHECK_FALSE(r.try_log_in("none", "password of none").ok());
  CHECK_FALSE(tokens.contains(r.try_log_in("none", "another").as<etcdserverpb::AuthenticateResponse>().token()));
}

TEST_CASE("guests: a user without a role gets half of the sessions") {
  rights_rig r;
  raw_connection guest(at(r.rig));
  wire::byte_buffer out;
  client::encode_request(out, 1, 20s, client::client_hello{.token = r.none.at(0).second});
  for (std::uint64_t id = 2; id <= kv::sessions_max + 1; ++id)
    client::encode_request(out, id, 20s, kv::command(kv::open_session{.idle_ms_max = 60'000}));
  REQUIRE(guest.send(out));
  const auto all = replies(guest, kv::sessions_max + 1);
  const auto opened =
      std::ranges::count_if(all, [](const auto& each) { return each.second == request_errc::none; }) - 1;
  CHECK(opened > 0);
  CHECK(opened <= kv::sessions_max / 2);
}

TEST_CASE("guests: credentials that come while others are examined are examined afterwards") {
  node::auth_view auth;
  auth.show(kv::store(kv::options{}), false, true); // as on a member that joins, where every client is a guest
  api::guest_status status(auth, false);
  const auto user = [](const char* name) {
    return std::make_shared<const node::credentials>(node::credentials{.how = kv::caller::kind::user, .name = name});
  };
  const node::credentials_ref first = user("without a role");
  const node::credentials_ref second = user("with a role");
  REQUIRE(status.shows(first));
  CHECK_FALSE(status.shows(second));
  status.examined(false);
  CHECK(status.last_shown() == second);
  CHECK(status.shows(status.last_shown()));
}

// scrypt pads a password with zero bytes, and bcrypt takes a C string.
TEST_CASE("passwords: zero bytes count") {
  using namespace std::string_literals;
  rights_rig r;
  const auto add = [&](const char* name, const std::string& password, const char* hash = "") {
    etcdserverpb::AuthUserAddRequest user;
    user.set_name(name);
    user.set_password(password);
    user.set_hashedpassword(hash);
    r.must("Auth/UserAdd", user);
  };
  add("empty", "");
  add("zero", "pw\0"s);
  // This is etcd's bcrypt hash of "secret".
  add("moved", "", "JDJhJDA0JGFiY2RlZmdoaWprbG1ub3BxcnN0dXUycjlPZkpuZkNzZG5lQVhBR0huUzRVcEZGUDhXSXJX");
  for (const auto& [name, wrong] :
       {std::pair{"empty", "\0"s}, {"u", "password of u\0"s}, {"zero", "pw"}, {"moved", "secret\0x"s}})
    CHECK_FALSE_MESSAGE(r.try_log_in(name, wrong).ok(), name);
  CHECK(r.try_log_in("zero", "pw\0"s).ok());
  CHECK(r.try_log_in("moved", "secret").ok());
}

} // namespace quorumd::testing::guests_test
