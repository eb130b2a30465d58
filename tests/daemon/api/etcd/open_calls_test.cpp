#include "daemon/api/etcd/calls/open_calls.hpp"
#include "daemon/api/http/http_router.hpp"
#include "tests/daemon/api/etcd/served_rig.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <future>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

namespace open_calls_test {

using namespace quorumd;
using namespace quorumd::testing;
using api::etcd::grpc_code;
using api::etcd::grpc_status;
namespace pb = etcdserverpb;

// Calls of etcd's API without a socket. The test is their connection, and decides when bytes leave and how much memory
// there is.
namespace {

class bare_connection final : private api::connection_events,
                              private api::http_responder,
                              private api::etcd::carrier,
                              private api::etcd::message_sink {
 public:
  static constexpr std::size_t replies_max = std::size_t{32} << 20;

  explicit bare_connection(node_rig& rig)
      : shared_({.connections = 1, .requests = 100, .queue_bytes = 2 * replies_max, .watch_bytes = replies_max})
      , neighbours_(rig.home())
      , service_({rig.home(), rig.the_node().the_group(), shared_, measured_, neighbours_, nobody_,
                  std::make_shared<api::client_profile>(client::client_row(), kv::keyspace_id(), false)},
                 {}, *this, "client")
      , calls_(service_, *this, routes_, events_) {}

  [[nodiscard]] api::service& the_service() { return service_; }
  [[nodiscard]] api::pool& replies() { return shared_.reply_bytes; }
  [[nodiscard]] api::etcd::open_calls& calls() { return calls_; }

  /// Begins a call with one message. `whole`: the request ends there.
  void ask(std::int32_t id, api::etcd::method what, const google::protobuf::MessageLite& m, bool whole = true) {
    service_.read_at(service_.loop().now());
    calls_.begin(id, *this).what = what;
    unsent_[id] = 0;
    const std::string message = grpc_client::framed(m);
    calls_.receive(id, std::as_bytes(std::span(message)), whole);
    calls_.end_of_read();
    service_.submit();
  }
  void range(std::int32_t id, const pb::RangeRequest& r) { ask(id, api::etcd::method::range, r); }
  /// Everything that the connection has of the answer leaves, and the next page is requested.
  void send(std::int32_t id) {
    calls_.sent(id, std::exchange(unsent_[id], 0));
    calls_.resume_waiting();
    service_.submit();
  }
  [[nodiscard]] std::size_t unsent(std::int32_t id) { return unsent_[id]; }
  [[nodiscard]] const std::optional<grpc_status>& cut_off_with() const { return cut_off_with_; }
  /// Each end that the call got.
  [[nodiscard]] const std::vector<grpc_status>& ends(std::int32_t id) { return ends_[id]; }

 private:
  void respond(std::int32_t, const api::http_response&) override {}
  [[nodiscard]] bool is_awaited(std::int32_t) const override { return false; }
  void will_last(std::int32_t) override {}

  void replies_arrived() override {
    calls_.take_replies().memory.release();
    service_.reply_bytes_freed();
    static_cast<void>(calls_.check_deadlines(service_.loop().now())); // before any of it can leave
  }
  void capacity_freed() override {}

  [[nodiscard]] bool is_open(std::int32_t id) const override { return unsent_.contains(id); }
  void send(std::int32_t id, std::span<const std::byte> message) override { unsent_[id] += message.size(); }
  void send_piece(std::int32_t id, std::span<const std::byte> piece) override { unsent_[id] += piece.size(); }
  void end(std::int32_t id, const grpc_status& s) override { ends_[id].push_back(s); }
  void cut_off(std::int32_t, const grpc_status& s) override { cut_off_with_ = s; }

  void run(coro::task<void>) override {}
  void flush() override {}

  api::shared_budget shared_;
  api::session_metrics measured_;
  api::etcd::event_encoder events_;
  api::loop_clients neighbours_;
  api::observer nobody_;
  api::service service_;
  api::etcd::known_paths paths_{service_.options().etcd};
  api::http_router routes_{service_, *this, {.paths = paths_}};
  api::etcd::open_calls calls_;
  std::map<std::int32_t, std::size_t> unsent_;
  std::map<std::int32_t, std::vector<grpc_status>> ends_;
  std::optional<grpc_status> cut_off_with_;
};

/// A node with 6 MB in twenty keys, and one bare connection on the node's only loop.
struct bare_rig {
  bare_rig() {
    for (int i = 0; i < 20; ++i) {
      const std::string key = "k" + std::to_string(10 + i);
      const std::string value(300'000, 'v');
      REQUIRE(served(rig.call(kv::command(kv::put{.key = key, .value = value}))));
    }
    on_loop([this] { connection.emplace(rig); });
  }
  ~bare_rig() {
    static_cast<void>(
        comes_true([this] { return on_loop([this] { return connection->the_service().admission().idle(); }); }));
    on_loop([this] { connection.reset(); });
  }
  template <class F>
  std::invoke_result_t<F> on_loop(F f) {
    std::packaged_task<std::invoke_result_t<F>()> task(std::move(f));
    auto done = task.get_future();
    rig.home().post([&task] { task(); });
    return done.get();
  }
  /// Whether the revision can still be read after it was compacted.
  bool outlives_compaction(revision r) {
    REQUIRE(served(rig.call(kv::command(kv::put{.key = "k", .value = "newer"}))));
    REQUIRE(served(rig.call(kv::command(kv::compact{r.next()}))));
    return on_loop([&] { return rig.the_node().the_keyspace().store().readable(r); });
  }
  [[nodiscard]] revision current() {
    return on_loop([this] { return rig.the_node().the_keyspace().store().current(); });
  }

  node_rig rig{with(1)};
  std::optional<bare_connection> connection;
};

pb::RangeRequest all_keys() {
  pb::RangeRequest r;
  r.set_key("k");
  r.set_range_end("l");
  return r;
}

api::service* leaves_now = nullptr;

} // namespace

// The next page waits for memory, longer than a client may pause. Meanwhile the client has nothing to read.
TEST_CASE("open calls: a client's time begins with the page that it waited for") {
  bare_rig r;
  r.on_loop([&] { r.connection->range(1, all_keys()); });
  REQUIRE(comes_true([&] { return r.on_loop([&] { return r.connection->unsent(1) != 0; }); }));
  api::reservation of_others = r.connection->replies().reserve(bare_connection::replies_max);
  r.on_loop([&] { r.connection->send(1); });
  std::this_thread::sleep_for(1100ms);
  const auto page_came = [&] {
    return r.on_loop([&] {
      r.connection->the_service().node().room_returned();
      return r.connection->unsent(1) != 0;
    });
  };
  CHECK_FALSE(page_came());
  of_others.shrink(std::size_t{1} << 20); // the memory stays nearly full
  REQUIRE(comes_true(page_came));
  r.on_loop([&] {
    CHECK(r.connection->replies().is_nearly_full());
    CHECK_FALSE(r.connection->cut_off_with().has_value());
    of_others.release();
    r.connection->calls().closed(1);
  });
}

// The client leaves during the last slice of the read. So the answer is made, but not encoded.
TEST_CASE("open calls: a list whose client has left keeps no revision") {
  bare_rig r;
  const revision then = r.current();
  r.on_loop([&] {
    api::service& service = r.connection->the_service();
    leaves_now = &service;
    const auto measure = [](const kv::key_value_view& v) {
      leaves_now->outbox().client_gone();
      return v.key.size() + v.value.size();
    };
    service.read_at(service.loop().now());
    service.list(1, 0, service.limits({}), {}, {.request = {.key = "k", .range_end = "l"}, .serializable = true},
                 {.measure = measure});
    service.submit();
  });
  REQUIRE(comes_true([&] { return r.on_loop([&] { return r.connection->the_service().admission().idle(); }); }));
  CHECK_FALSE(r.outlives_compaction(then));
}

TEST_CASE("open calls: a node that stops refuses the calls that wait for their turn, and answers those under way") {
  using api::etcd::method;
  constexpr std::int32_t under_way = 1;
  constexpr std::int32_t watch = 3;
  constexpr std::int32_t waiting_put = 5;
  constexpr std::int32_t waiting_renewal = 7;
  constexpr std::int32_t given_up = 9;
  bare_rig r;
  const revision before = r.current();
  r.on_loop([&] {
    bare_connection& c = *r.connection;
    c.ask(under_way, method::put, put_request("early", "1"));
    // The client's budget is used up, so further messages wait.
    api::reservation unread = c.the_service().budget().reply_bytes.reserve(c.the_service().options().queue_bytes_max);
    c.ask(watch, method::watch, pb::WatchRequest(), false);
    c.ask(waiting_put, method::put, put_request("late", "1"));
    c.ask(waiting_renewal, method::lease_keep_alive, pb::LeaseKeepAliveRequest(), false);
    c.ask(given_up, method::put, put_request("never", "1"));
    c.calls().closed(given_up);
    CHECK_FALSE(c.calls().settled());
    CHECK(c.ends(waiting_put).empty());

    c.calls().stop();
    CHECK(c.calls().settled());
    CHECK(c.ends(waiting_put).size() == 1);
    CHECK(c.ends(waiting_renewal).size() == 1);
    unread.release();
    c.send(waiting_put); // a call that still waited would be passed on now
  });
  REQUIRE(comes_true([&] { return r.on_loop([&] { return r.connection->the_service().admission().idle(); }); }));
  const auto ends = [&](std::int32_t id) { return r.on_loop([&] { return r.connection->ends(id); }); };
  for (const std::int32_t id : {watch, waiting_put, waiting_renewal}) {
    CAPTURE(id);
    REQUIRE(ends(id).size() == 1);
    CHECK(ends(id).front().code == grpc_code::unavailable);
    CHECK(ends(id).front().text == "etcdserver: server stopped");
  }
  REQUIRE(ends(under_way).size() == 1);
  CHECK(ends(under_way).front().code == grpc_code::ok);
  CHECK(ends(given_up).empty());
  CHECK(r.current() == before.next());
}

} // namespace open_calls_test
