#include "tests/daemon/api/etcd/watch_rig.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace watch_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// etcd's Watch on the client port of a real node.
TEST_CASE("watch: puts and deletions, from now on and from the past") {
  for (const std::size_t loops : {1U, 2U}) {
    watch_rig w(with(loops));
    w.put("a", "1");
    w.put("b", "2");
    const auto s = w.open();
    CHECK(text(w.ask(s, create("a", "z"))) == "0 created |3");
    CHECK(text(w.ask(s, create("a", {}, 2))) == "1 created |3");
    CHECK(text(w.next(s)) == "1 a=1@2 |3");
    w.put("b", "3");
    CHECK(text(w.next(s)) == "0 b=3@4 |4");
    w.erase("a", "c");
    std::vector<std::string> both{text(w.next(s)), text(w.next(s))};
    std::sort(both.begin(), both.end());
    CHECK(both == std::vector<std::string>{"0 -a@5 -b@5 |5", "1 -a@5 |5"});
    CHECK(text(w.ask(s, cancel(1))) == "1 canceled |5");
    w.client.say(s, cancel(1)); // there is no such watch, so no answer comes
    w.put("a", "4");
    CHECK(text(w.next(s)) == "0 a=4@6 |6");
    w.client.half_close(s); // the stream continues
    w.put("a", "5");
    CHECK(text(w.next(s)) == "0 a=5@7 |7");
    CHECK(!w.client.so_far(s).closed);
  }
}

TEST_CASE("watch: ids, filters, previous versions, and errors") {
  watch_rig w;
  const auto s = w.open();
  auto named = create("k");
  named.mutable_create_request()->set_watch_id(1);
  CHECK(text(w.ask(s, named)) == "1 created |1");
  CHECK(text(w.ask(s, named)) == "-1 created canceled 'mvcc: duplicate watch ID provided on the WatchStream' |1");
  CHECK(text(w.ask(s, create("k"))) == "0 created |1");
  CHECK(text(w.ask(s, create("k"))) == "2 created |1"); // id 1 is taken
  named.mutable_create_request()->set_watch_id(-7);
  CHECK(text(w.ask(s, named)) == "-7 created |1");
  CHECK(text(w.ask(s, create("b", "a"))) == "-1 created canceled 'mvcc: watcher range is empty' |1");
  for (const int id : {0, 1, 2, -7}) CHECK(text(w.ask(s, cancel(id))) == std::to_string(id) + " canceled |1");

  auto with_prev = create("k");
  with_prev.mutable_create_request()->set_prev_kv(true);
  with_prev.mutable_create_request()->add_filters(pb::WatchCreateRequest::NOPUT);
  with_prev.mutable_create_request()->set_watch_id(10);
  CHECK(text(w.ask(s, with_prev)) == "10 created |1");
  auto no_delete = create(""); // all keys
  no_delete.mutable_create_request()->set_range_end(std::string(1, '\0'));
  no_delete.mutable_create_request()->add_filters(pb::WatchCreateRequest::NODELETE);
  no_delete.mutable_create_request()->set_watch_id(11);
  CHECK(text(w.ask(s, no_delete)) == "11 created |1");
  w.put("k", "v");
  CHECK(text(w.next(s)) == "11 k=v@2 |2");
  w.erase("k");
  CHECK(text(w.next(s)) == "10 -k@3(v) |3");
  w.client.say(s, pb::WatchRequest()); // ignored
  CHECK(w.client.silent(s, a_while));
}

TEST_CASE("watch: from a revision that is compacted, negative, or in the future") {
  watch_rig w;
  for (int i = 0; i < 5; ++i) w.put("k", std::to_string(i));
  w.compact(4);
  const auto s = w.open();
  CHECK(text(w.ask(s, create("k", {}, 3))) == "0 created |6");
  CHECK(text(w.next(s)) == "0 canceled compacted 4 |0");
  CHECK(text(w.ask(s, create("k", {}, -1))) ==
        "-1 created canceled 'etcdserver: mvcc: required revision has been compacted' |6");
  CHECK(text(w.ask(s, create("k", {}, 1))) == "1 created |6");
  CHECK(text(w.next(s)) == "1 canceled compacted 4 |0");
  CHECK(text(w.ask(s, create("k", {}, 4))) == "2 created |6");
  CHECK(text(w.next(s)) == "2 k=2@4 k=3@5 k=4@6 |6");
  CHECK(text(w.ask(s, cancel(2))) == "2 canceled |6");
  CHECK(text(w.ask(s, create("k", {}, 8))) == "3 created |6");
  w.put("k", "7");
  w.put("k", "8");
  CHECK(text(w.next(s)) == "3 k=8@8 |8");
}

TEST_CASE("watch: progress, asked for and by itself") {
  watch_rig w({.loops = 1, .clients = {.session = {.progress_interval = std::chrono::milliseconds(200)}}});
  const auto s = w.open();
  w.client.say(s, progress()); // there is no watch, so no answer comes
  CHECK(w.client.silent(s, a_while));
  auto later = create("k", {}, 3);
  later.mutable_create_request()->set_progress_notify(true);
  CHECK(text(w.ask(s, later)) == "0 created |1");
  w.client.say(s, progress());
  CHECK(w.client.silent(s, 2 * a_while)); // the watch begins at a later revision, which progress would skip
  w.put("k", "2");
  w.put("k", "3");
  CHECK(text(w.next(s)) == "0 k=3@3 |3");
  std::set<std::string> told; // requested progress, and notifications
  while (told.size() != 2) told.insert(text(w.next(s)));
  CHECK(told == std::set<std::string>{"-1 |3", "0 |3"});
  w.put("other", "4");
  pb::WatchResponse p = w.next(s);
  while (p.header().revision() == 3) p = w.next(s);
  CHECK(text(p) == "0 |4");
  while (text(p) != "-1 |4") p = w.ask(s, progress());
}

TEST_CASE("watch: progress notifications come in the order of the ids") {
  watch_rig w({.loops = 1, .clients = {.session = {.progress_interval = std::chrono::milliseconds(200)}}});
  const auto s = w.open();
  constexpr int watches = 20;
  auto notified = create("k");
  notified.mutable_create_request()->set_progress_notify(true);
  for (int i = 0; i < watches; ++i) w.client.say(s, notified);
  for (int of_last = 0; of_last != 2;) { // its creation, and the end of the first round with all watches
    const pb::WatchResponse r = w.next(s);
    REQUIRE(r.has_header());
    of_last += r.watch_id() == watches - 1 ? 1 : 0;
  }
  for (int id = 0; id < watches; ++id) CHECK(text(w.next(s)) == std::to_string(id) + " |1");
}

TEST_CASE("watch: more progress notifications than the queue holds reach every watch") {
  watch_rig w({.loops = 1,
               .clients = {.session = {.queue_bytes_max = std::size_t{32} << 10,
                                       .progress_interval = std::chrono::milliseconds(200)}}});
  const auto s = w.open();
  constexpr std::size_t watches = 400;
  auto notified = create("k");
  notified.mutable_create_request()->set_progress_notify(true);
  for (std::size_t i = 0; i < watches; ++i) {
    w.client.say(s, notified);
    for (pb::WatchResponse r; !r.created();) {
      r = w.next(s);
      REQUIRE(r.has_header());
    }
  }
  std::set<std::int64_t> reached;
  for (std::size_t i = 0; i < 2 * watches; ++i) { // the rest of one round, and then each watch once
    const pb::WatchResponse r = w.next(s);
    REQUIRE(r.has_header());
    reached.insert(r.watch_id());
  }
  CHECK(reached.size() == watches);
}

TEST_CASE("watch: a client that does not read costs little, and catches up") {
  watch_rig w({.loops = 2, .clients = {.session = {.queue_bytes_max = std::size_t{4} << 20}}}, 0);
  const auto s = w.open();
  w.client.say(s, create("k"));
  CHECK(w.client.silent(s, a_while));
  constexpr int puts = 60;
  for (int i = 0; i < puts; ++i) w.put("k", std::to_string(i) + std::string(200'000, 'v'));
  CHECK(w.rig.held_bytes() < std::size_t{4} << 20);

  // Another stream of the same client sees the end at once.
  grpc_client other(at(w.rig));
  const auto o = other.begin(watch_path, {}, {}, false);
  other.say(o, create("k", {}, puts + 1));
  CHECK(other.next<pb::WatchResponse>(o).created());
  CHECK(other.next<pb::WatchResponse>(o).events_size() == 1);

  w.client.open_window(s, 1 << 30);
  CHECK(w.next(s).created());
  int seen = 0;
  while (seen < puts) {
    const auto r = w.next(s);
    REQUIRE(r.events_size() != 0);
    for (const auto& e : r.events()) CHECK(e.kv().mod_revision() == 2 + seen++);
  }
}

TEST_CASE("watch: a client that does not read until its history is gone") {
  watch_rig w({.loops = 1, .clients = {.session = {.queue_bytes_max = std::size_t{4} << 20}}}, 0);
  const auto s = w.open();
  w.client.say(s, create("k"));
  CHECK(w.client.silent(s, a_while));
  std::int64_t last = 0;
  for (int i = 0; i < 60; ++i) last = w.put("k", std::string(200'000, 'v'));
  w.compact(last);
  w.client.open_window(s, 1 << 30);
  CHECK(w.next(s).created());
  std::int64_t seen = 1;
  pb::WatchResponse r;
  for (r = w.next(s); r.events_size() != 0; r = w.next(s))
    for (const auto& e : r.events()) CHECK(e.kv().mod_revision() == ++seen);
  CHECK(text(r) == "0 canceled compacted " + std::to_string(last) + " |0");
}

TEST_CASE("watch: many streams, given up in every way") {
  watch_rig w(with(2));
  for (int round = 0; round < 20; ++round) {
    grpc_client c(at(w.rig));
    std::vector<std::int32_t> all;
    for (int i = 0; i < 50; ++i) {
      all.push_back(c.begin(watch_path, {}, {}, false));
      c.say(all.back(), create("k", "l", 1));
    }
    for (const auto s : all) CHECK(c.next<pb::WatchResponse>(s).created());
    w.put("k", "v");
    for (std::size_t i = 0; i < all.size(); i += 2) c.reset(all[i]);
    for (std::size_t i = 1; i < all.size(); i += 2) CHECK(c.next<pb::WatchResponse>(all[i]).events_size() != 0);
  } // the connection ends here
  CHECK(comes_true([&] { return w.rig.connections() == 3; }));
}

TEST_CASE("watch: an invalid request ends its stream at most") {
  watch_rig w;
  const auto s = w.open();
  w.client.say_bytes(s, std::string("\0\0\0\0\3\xff\xff\xff", 8));
  CHECK(w.client.wait(s).code == "13");
  const auto compressed = w.open();
  w.client.say_bytes(compressed, std::string("\1\0\0\0\0", 5));
  CHECK(w.client.wait(compressed).code == "13");
  const auto huge = w.open();
  w.client.say_bytes(huge, std::string("\0\x7f\0\0\0", 5) + std::string(4'000'000, 'x'));
  CHECK(w.client.wait(huge).code == "8");
  const auto good = w.open();
  CHECK(w.ask(good, create("k")).created());
}

TEST_CASE("watch: the memory for watches is bounded") {
  watch_rig w({.loops = 1, .clients = {.watches_bytes_max = std::size_t{1} << 20}});
  const auto s = w.open();
  const std::string large(300'000, 'k');
  for (int i = 0; i < 3; ++i) CHECK(w.ask(s, create(large + std::to_string(i))).canceled() == false);
  const auto refused = w.ask(s, create(large + "3"));
  CHECK(refused.canceled());
  CHECK(refused.cancel_reason().contains("as much memory"));
  CHECK(w.ask(s, cancel(0)).canceled());
  CHECK(w.ask(s, create(large + "3")).canceled() == false);
}

TEST_CASE("watch: a stop ends it with a status that sends clients to other members") {
  watch_rig w(with(2));
  const auto s = w.open();
  CHECK(w.ask(s, create("k")).created());
  w.rig.stop_reading();
  const auto ended = w.client.wait(s);
  CHECK(ended.code == "14");
  CHECK(ended.text == "etcdserver: server stopped");
  w.rig.stop_node(5s);
  w.rig.stop_clients(5s);
}

TEST_CASE("watch: the memory of a closed stream's watches is free again") {
  watch_rig w({.loops = 1, .clients = {.watches_bytes_max = std::size_t{1} << 20}});
  const std::string large(300'000, 'k');
  const auto fits = [&] {
    const auto s = w.open();
    bool all = true;
    for (int i = 0; i < 3; ++i) {
      const auto said = w.ask(s, create(large + std::to_string(i)));
      all = all && said.created() && !said.canceled();
    }
    w.client.reset(s);
    return all;
  };
  for (int round = 0; round < 5; ++round) {
    bool fit = false;
    for (int tries = 0; tries < 10 && !fit; ++tries) { // the node learns of the reset a moment later
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
      fit = fits();
    }
    REQUIRE(fit);
  }
}

// The stream itself has sent everything, so only the node can wake it.
TEST_CASE("watch: without memory it waits, and goes on when other clients have read their replies") {
  watch_rig w({.loops = 2, .clients = {.queues_bytes_max = std::size_t{2} << 20}});
  w.put("large", std::string(700'000, 'v'));
  const auto s = w.open();
  CHECK(w.ask(s, create("k")).created());
  pb::RangeRequest get;
  get.set_key("large");
  std::deque<grpc_client> others; // that read nothing
  for (int i = 0; i < 2; ++i) {
    others.emplace_back(at(w.rig), 0);
    CHECK(others.back().silent(others.back().begin("/etcdserverpb.KV/Range", grpc_client::framed(get)), a_while));
  }
  REQUIRE(w.rig.held_bytes() > std::size_t{1} << 20);
  w.put("k", "1");
  CHECK(text(w.next(s)) == "0 k=1@3 |3"); // a small event does not wait
  w.put("k", std::string(100'000, 'v'));
  CHECK(w.client.silent(s, a_while));
  others.clear();
  CHECK(w.next(s).events_size() == 1);
}

} // namespace watch_test
