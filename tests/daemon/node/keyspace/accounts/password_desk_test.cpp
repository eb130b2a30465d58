#include "daemon/node/keyspace/accounts/password_desk.hpp"
#include "tests/daemon/node/node_world.hpp"

#include <deque>

namespace quorumd::node::test::password_desk_test {
namespace {

using namespace std::chrono_literals;

/// The hash of a password is the password. The test says when the hasher is done.
struct desk_rig : state_world, password_hasher, closed_entry {
  client_sink client;
  std::deque<std::function<void()>> hashing;
  std::vector<audit_record> records;
  std::size_t threads = 1;
  keyspace_context context{turns, state, ready, no_leader, *this};
  password_desk desk;

  explicit desk_rig(const password_desk::options& o = {.waiting_max = 40})
      : desk(o, this, context, accounts.guard()) {
    apply(kv::auth_command{kv::add_user{"root", "right"}});
    apply(kv::auth_command{kv::grant_role{"root", "root"}});
    apply(kv::auth_command{kv::enable_auth{}});
  }

  using closed_entry::admit;
  void admit(write_request r) override { sinks.wrote(r.to, kv::reply{{}, kv::log_in_reply{}}); }
  void log_in(std::uint64_t id, const std::string& host, const std::string& password,
              const std::string& user = "root") {
    const auto by = std::make_shared<const credentials>(credentials{.from = host + ":" + std::to_string(id)});
    on_loop(
        [&] { desk.ask({.sink = &client, .id = id}, time.now() + 1min, by, {.name = user, .password = password}); });
  }
  answers hash_one() {
    REQUIRE(hashing.size() == 1);
    on_loop(std::exchange(hashing, {}).front());
    return client.heard();
  }
  answers wait(coro::duration d) {
    time.advance(d);
    desk.expire(time.now());
    return client.heard();
  }

  void audited(const audit_record& r) override { records.push_back(r); }
  [[nodiscard]] std::size_t width() const override { return threads; }
  void hash(std::string password, coro::loop&, std::function<void(std::string)> done) override {
    hashing.emplace_back([=] { done(password); });
  }
  void compare(std::string password, std::string hashed, coro::loop&, std::function<void(bool)> done) override {
    hashing.emplace_back([=] { done(password == hashed); });
  }
  std::string keyed_digest(std::string_view password) override { return std::string(password); }
  token new_token() override { return {"letters", "digest"}; }
  void write_token(grant, coro::loop&, std::function<void(std::string)> done) override { done("token"); }
};

} // namespace

TEST_CASE("passwords: many clients of one user cost one hash") {
  desk_rig r;
  for (std::uint64_t id = 0; id < 30; ++id) r.log_in(id, "host" + std::to_string(id % 5), "right");
  CHECK(r.hash_one().size() == 30);
  CHECK(r.hashing.empty());
  CHECK(r.desk.size() == 0);
}

TEST_CASE("passwords: wrong ones are answered later and later, and the right one at once") {
  desk_rig r;
  bool same_host = false;
  SUBCASE("one user from many hosts") {}
  SUBCASE("many users from one host") {
    same_host = true;
  }
  int tries = 0;
  for (const auto delay : {0ms, 0ms, 0ms, 250ms, 500ms, 1000ms, 2000ms, 4000ms, 4000ms}) {
    const std::string other = std::to_string(++tries);
    r.log_in(1, same_host ? "host" : other, "wrong", same_host ? other : "root");
    REQUIRE(r.hash_one().size() == (delay == 0ms ? 1 : 0));
    if (delay == 0ms) continue;
    CHECK(r.wait(delay - 1ms).empty());
    CHECK(r.wait(1ms) == answers{"refused 1"});
  }
  CHECK(r.records.back().user == (same_host ? "" : "root"));
  r.log_in(2, "host", "right");
  CHECK(r.hash_one() == answers{"wrote 2"});
}

TEST_CASE("passwords: a tenant has one thread and a quarter of the places, however many hosts it has") {
  const password_desk::options whole{.waiting_max = 40};
  for (const bool is_tenant : {false, true}) {
    desk_rig r(is_tenant ? whole.for_tenant() : whole);
    r.threads = 4;
    for (int i = 0; i < 40; ++i) r.log_in(1, "host" + std::to_string(i), "wrong");
    CHECK(r.hashing.size() == (is_tenant ? 1 : 4));
    CHECK(r.client.heard() == answers(is_tenant ? 30 : 0, failure(1, request_errc::overloaded)));
  }
}

TEST_CASE("passwords: a host that guesses neither holds up another one nor fills the queue") {
  desk_rig r;
  r.log_in(1, "guesser", "wrong");
  r.hash_one();
  for (int i = 0; i < 100; ++i) r.log_in(1, "guesser", "wrong", "user" + std::to_string(i));
  CHECK(r.client.heard() == answers(80, failure(1, request_errc::overloaded)));
  r.log_in(2, "operator", "right");
  r.hash_one(); // this guess was under way
  CHECK(r.hash_one() == answers{"wrote 2"});
  r.log_in(3, "operator", "right");
  CHECK(r.client.heard() == answers{"wrote 3"});
  r.desk.clear(request_errc::shutting_down);
  CHECK(r.client.heard().size() == 19);
  CHECK(r.hash_one().empty());
}

TEST_CASE("passwords: one host fills only half of the queue, also before its first wrong password") {
  desk_rig r;
  for (int i = 0; i < 100; ++i) r.log_in(1, "guesser", "wrong", "user" + std::to_string(i));
  CHECK(r.client.heard().size() == 80);
  r.log_in(2, "operator", "right");
  r.hash_one();
  CHECK(r.hash_one() == answers{"wrote 2"});
}

TEST_CASE("passwords: a guess costs a hash, also if the password is proven and the client leaves") {
  desk_rig r;
  r.log_in(1, "operator", "right");
  r.hash_one();
  r.log_in(2, "other", "keeps the hasher busy", "nobody");
  r.log_in(3, "guesser", "wrong");
  r.client.left = true;
  CHECK(r.wait(1ms).size() == 2);
  r.client.left = false;
  r.log_in(4, "guesser", "right");
  CHECK(r.hash_one().empty());
  CHECK(r.hash_one() == answers{"wrote 4"});
}

TEST_CASE("tokens: the renewal of a lease counts as a use") {
  desk_rig r;
  r.apply(kv::auth_command{kv::log_in{"root", "right", "digest", 300'000}});
  r.apply(kv::pass_time{100'000});
  r.accounts.applied();
  const proposal renewal =
      kv::encode_command(r.arena, kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_id(1)}, {},
                         {kv::caller::kind::token, "digest"});
  read_request question;
  question.transaction = renewal.payload();
  CHECK_FALSE(r.accounts.objection_to_question(question));
  CHECK(r.accounts.guard().take_used_tokens().contains("digest"));
}

} // namespace quorumd::node::test::password_desk_test
