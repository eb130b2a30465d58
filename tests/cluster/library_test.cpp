#include "tests/cluster/cluster.hpp"

#include <quorumd/v1/client.hpp>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include <doctest/doctest.h>

#include <atomic>
#include <future>
#include <random>
#include <string>

// The client library, through its public interface.
namespace quorumd::testing::library_test {
namespace {

template <class Call>
std::optional<v1::errc> library_failure(Call call) {
  try {
    call();
  } catch (const v1::error& e) {
    return e.code();
  }
  return std::nullopt;
}

} // namespace

TEST_CASE("library: keys, pages, transactions and watches") {
  using v1::condition, v1::operation;
  cluster c("library_keys", {.nodes = 1});
  c.start_all();
  v1::client db({.endpoints = c.endpoints(), .timeout = seconds(30)});
  const std::string binary("k\0\xff", 3);
  const std::int64_t first = db.put(binary, binary);
  CHECK(db.get(binary, seconds(1))->value == binary);
  CHECK_FALSE(db.get("absent").has_value());
  for (int i = 10; i < 40; ++i) db.put("big/" + std::to_string(i), std::string(100'000, 'v'));
  CHECK(db.list(v1::prefix("big/")).pairs.size() == 30);
  const v1::listing some = db.list(v1::prefix("big/"), {.limit = 25});
  CHECK((some.more && some.pairs.size() == 25 && some.pairs.back().key == "big/34"));
  CHECK(db.list(v1::prefix(""), {.revision = first}).pairs.size() == 1);

  const v1::transaction create{
      .when = {condition::absent("t")}, .then = {operation::put("t", "1")}, .otherwise = {operation::get("t")}};
  CHECK(db.commit(create).succeeded);
  CHECK(db.commit(create).reads.at(0).at(0).value == "1");
  CHECK(db.commit({.when = {condition::has_value("t", "1")}, .then = {operation::erase("t")}}).succeeded);
  CHECK(db.commit({.then = {operation::get(v1::prefix("big/"))}}).reads.at(0).size() == 30); // 3 MB
  const v1::outcome moved = db.commit({.then = {operation::erase("big/10"), operation::get(v1::prefix("big/"))}});
  CHECK((moved.reads.at(1).size() == 29 && moved.reads.at(1).back().value.size() == 100'000));
  CHECK(db.erase(v1::prefix("big/")) == 29);

  std::size_t seen = 0;
  v1::changes news{.list = {}, .next = {first}};
  do {
    news = db.watch(v1::prefix("big/"), news.next, milliseconds(200));
    seen += news.list.size();
  } while (!news.list.empty());
  CHECK(seen == 60);
  done(c.anywhere({"compact", std::to_string(first + 5)}));
  CHECK(library_failure([&] { db.watch("t", {first}); }) == v1::errc::compacted);
  std::string huge;
  huge.resize(70'000'000, 'x'); // a server ends the connection at such a frame
  CHECK(library_failure([&] { db.watch(huge, {first}); }) == v1::errc::too_large);
  CHECK(library_failure([&] { db.put("", "v"); }) == v1::errc::invalid);
  CHECK(library_failure([&] { db.list("k", {.revision = -1}); }) == v1::errc::invalid);
  CHECK(library_failure([&] { db.put("k", huge); }) == v1::errc::too_large);
  CHECK(library_failure([] { const v1::client wrong({.endpoints = "a:99999"}); }) == v1::errc::invalid);
  c.kill(0);
  v1::client hasty({.endpoints = c.endpoints(), .timeout = milliseconds(300)});
  CHECK(library_failure([&] { hasty.put("k", "v"); }) == v1::errc::unavailable);
}

// A key's version counts its puts. The watch must see each of them once, and the fences must rise.
TEST_CASE("library: writes, watches and locks of many threads stay exact while members die and freeze") {
  cluster c("library_faults");
  c.start_all();
  v1::client db({.endpoints = c.endpoints(), .timeout = seconds(60)});
  const std::int64_t begin = db.put("fence", "0");
  std::atomic<bool> goes_on = true;
  std::atomic<int> puts = 0;
  std::vector<std::future<void>> threads;
  for (int t = 0; t < 4; ++t)
    threads.push_back(std::async(std::launch::async, [&] {
      for (; goes_on; ++puts) db.put("counter", "v");
    }));
  for (int t = 0; t < 3; ++t)
    threads.push_back(std::async(std::launch::async, [&] {
      while (goes_on) {
        const v1::lock held = db.acquire("lock", seconds(20));
        if (std::stol(db.get("fence")->value) >= held.fence) throw std::logic_error("a fence has fallen");
        db.commit({.when = {held.is_held()}, .then = {v1::operation::put("fence", std::to_string(held.fence))}});
      }
    }));
  auto watched = std::async(std::launch::async, [&] {
    std::int64_t version = 0;
    for (v1::changes news{.list = {}, .next = {begin}};;) {
      news = db.watch("counter", news.next, seconds(60));
      if (news.list.empty()) return std::int64_t{-1};
      for (const v1::change& one : news.list)
        if (one.pair.version != ++version || one.pair.value == "last") return version;
    }
  });
  std::mt19937 random(std::random_device{}());
  for (int round = 0; round < 6; ++round) {
    const std::size_t victim = round % 3 == 2 ? random() % 3 : c.wait_leader();
    const bool dies = random() % 2 == 0;
    dies ? c.kill(victim) : c.pause(victim);
    CHECK(eventually([&, before = puts.load()] { return puts > before + 100; }, seconds(60)));
    dies ? c.start(victim) : c.resume(victim);
    c.wait_healthy(victim);
  }
  goes_on = false;
  for (auto& t : threads) CHECK_NOTHROW(t.get());
  db.put("counter", "last");
  CHECK(db.get("counter")->version == puts + 1);
  CHECK(watched.get() == puts + 1);
}

// The kernel of the frozen member takes every request, so the client never stops writing.
TEST_CASE("library: a busy client leaves a frozen member, and a watch leaves a witness") {
  cluster c("library_moves", {.witnesses = 1});
  c.start_all();
  c.wait_all_healthy();
  v1::client watcher({.endpoints = c.endpoint(2) + "," + c.endpoint(0), .timeout = seconds(30)});
  v1::client db({.endpoints = c.endpoints(), .timeout = seconds(30)});
  CHECK(watcher.watch("k", {db.put("k", "v")}).list.size() == 1);
  c.pause(0);
  auto first = db.async_put("k", "v", boost::asio::use_future);
  while (first.wait_for(milliseconds(100)) != std::future_status::ready)
    db.async_put("k", "v", boost::asio::use_future);
  CHECK_NOTHROW(first.get());
  c.resume(0);
}

TEST_CASE("library: a log-in leaves a member without a majority") {
  cluster c("library_log_in");
  c.start_all();
  c.wait_all_healthy();
  done(c.anywhere({"user", "add", "root:sesame"}));
  done(c.anywhere({"auth", "enable"}));
  cluster alone("library_log_in_alone");
  alone.start(0);
  REQUIRE(eventually([&] { return alone.run({"--endpoint", alone.endpoint(0), "status"}).code == 0; }, seconds(30)));
  // The time ends before a log-in's longest wait for one member.
  v1::client db({.endpoints = alone.endpoint(0) + "," + c.endpoints(),
                 .user = "root",
                 .password = "sesame",
                 .timeout = milliseconds(9500)});
  CHECK_NOTHROW(db.get("k"));
}

TEST_CASE("library: a lease lives as long as its handle, and says when it may have ended") {
  cluster c("library_leases", {.nodes = 1});
  c.start_all();
  v1::client db({.endpoints = c.endpoints(), .timeout = seconds(30)});
  {
    const v1::lock held = db.acquire("name", seconds(60), "first");
    CHECK(db.holder("name")->value == "first");
    CHECK(library_failure([&] { db.acquire("name", seconds(60), "second", milliseconds(100)); }) ==
          v1::errc::timed_out);
    CHECK(c.run({"--endpoint", c.endpoints(), "lock", "name", "--wait", "100ms", "--", "true"}).code == 75);
  }
  CHECK(eventually([&] { return !db.holder("name"); }, seconds(30)));
  const v1::lease revoked = db.grant(seconds(60));
  db.revoke(revoked);
  CHECK_FALSE(revoked.is_alive());
  CHECK(library_failure([&] { db.put("k", "v", revoked); }) == v1::errc::lease_ended);
  const v1::lease brief = db.grant(seconds(3));
  CHECK(db.watch("k", {db.put("k", "v", brief) + 1}, seconds(5)).list.empty());
  CHECK(brief.is_alive());
  c.pause(0);
  CHECK(eventually([&] { return !brief.is_alive(); }, seconds(30)));
  c.resume(0);
}

TEST_CASE("library: a lock that is dropped during an outage is released after it") {
  cluster c("library_outage", {.nodes = 1});
  c.start_all();
  v1::client db({.endpoints = c.endpoints(), .timeout = seconds(3)});
  c.wait_healthy(0);
  {
    const v1::lock held = db.acquire("name", seconds(3600));
    c.kill(0);
  }
  CHECK(library_failure([&] { db.get("k"); }) == v1::errc::unavailable);
  c.start(0);
  c.wait_healthy(0);
  CHECK(eventually([&] { return !db.holder("name"); }, seconds(30)));
}

TEST_CASE("library: calls for Asio can be cancelled, and end with their client") {
  namespace asio = boost::asio;
  cluster c("library_asio", {.nodes = 1});
  c.start_all();
  asio::io_context io;
  std::optional<v1::client> db(std::in_place, v1::options{.endpoints = c.endpoints(), .timeout = seconds(30)});
  std::vector<std::future<std::int64_t>> puts;
  for (int i = 0; i < 3000; ++i)
    puts.push_back(db->async_put("k", "v", asio::use_future)); // more than a session's window
  for (auto& p : puts) p.get();
  CHECK(db->async_get("k", asio::use_future).get()->version == 3000);

  const v1::lock held = db->acquire("name", seconds(60), "first");
  const auto waiting = [&] { return db->list(v1::prefix("name/")).pairs.size() - 1; };
  std::vector<std::optional<v1::errc>> ends;
  const auto note = asio::bind_executor(io, [&](const std::exception_ptr& failed, const auto&) {
    ends.push_back(library_failure([&] { std::rethrow_exception(failed); }));
  });
  asio::cancellation_signal signal;
  db->async_acquire("name", seconds(60), "second", asio::bind_cancellation_slot(signal.slot(), note));
  CHECK(eventually([&] { return waiting() == 1; }, seconds(30)));
  signal.emit(asio::cancellation_type::terminal);
  CHECK(eventually([&] { return waiting() == 0; }, seconds(30)));
  db->async_watch("k", {}, note);
  db.reset();
  CHECK_FALSE(held.lease.is_alive());
  io.run();
  CHECK(ends == std::vector<std::optional<v1::errc>>(2, v1::errc::cancelled));
}

TEST_CASE("library: TLS and users") {
  cluster c("library_users", {.nodes = 1});
  done(c.run({"cert", "ca", "--dir", c.folder()}));
  done(c.run({"cert", "issue", "n1", "--host", c.ip(), "--dir", c.folder()}));
  const std::string ca = c.folder() + "/ca.crt";
  c.start(0, {"tls.clients=required", "tls.ca=" + ca, "tls.cert=" + c.folder() + "/n1.crt",
              "tls.key=" + c.folder() + "/n1.key"});
  v1::options o{.endpoints = c.endpoints(), .ca_file = ca, .timeout = seconds(30)};
  v1::client stranger(o);
  o.user = "root";
  o.password = "sesame";
  v1::client early(o);
  for (v1::client* db : {&stranger, &early}) db->put("k", "v");
  for (std::vector<std::string> words : {std::vector<std::string>{"user", "add", "root:sesame"}, {"auth", "enable"}}) {
    words.insert(words.end(), {"--socket", c.socket(0)});
    done(c.run(words));
  }
  CHECK(library_failure([&] { stranger.get("k"); }) == v1::errc::denied);
  CHECK(early.get("k").has_value());
  o.password = "wrong";
  CHECK(library_failure([&] { v1::client(o).put("k", "v"); }) == v1::errc::denied);
  o.password = "sesame";
  CHECK(v1::client(o).acquire("name", seconds(5)).fence > 0);
}

} // namespace quorumd::testing::library_test
