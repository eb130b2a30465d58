#include "tests/sim/sim_network.hpp"
#include "tests/sim/sim_worker.hpp"
#include "tests/sim/two_hosts.hpp"

#include <doctest/doctest.h>

#include <boost/asio/error.hpp>

#include <string>

namespace network_test {

using namespace quorumd;
using namespace quorumd::sim;
using namespace std::chrono_literals;
using boost::system::error_code;
namespace failed = boost::asio::error;

namespace {

struct received {
  std::string bytes;
  error_code end;
  bool accepted = false;
};

coro::task<void> receive_all(coro::acceptor* from, coro::loop* l, received* out) {
  auto accepted = co_await from->accept(*l);
  std::unique_ptr<coro::stream> s = std::move(accepted.value());
  out->accepted = true;
  std::array<std::byte, 512> buffer;
  for (;;) {
    const auto got = s->read_some(buffer);
    if (got) {
      out->bytes.append(reinterpret_cast<const char*>(buffer.data()), *got);
    } else if (got.error() == failed::would_block) {
      co_await s->readable();
    } else {
      out->end = got.error();
      co_return;
    }
  }
}

const coro::endpoint second{"two", 1};

coro::task<void> send_all(coro::network* by, coro::loop* l, std::string bytes, error_code* error, bool stay,
                          coro::endpoint to = second) {
  auto dialed = co_await by->connect(*l, to, 1s);
  if (!dialed) {
    *error = dialed.error();
    co_return;
  }
  std::unique_ptr<coro::stream> s = std::move(dialed.value());
  std::span<const std::byte> rest = std::as_bytes(std::span(bytes));
  while (!rest.empty()) {
    const auto sent = s->write_some(rest);
    if (sent) {
      rest = rest.subspan(*sent);
    } else if (sent.error() == failed::would_block) {
      co_await s->writable();
    } else {
      *error = sent.error();
      co_return;
    }
  }
  while (stay) {
    std::array<std::byte, 1> buffer;
    const auto got = s->read_some(buffer);
    if (!got && got.error() != failed::would_block) {
      *error = got.error();
      co_return;
    }
    co_await s->readable();
  }
}

std::string letters(std::size_t n) {
  std::string s;
  for (std::size_t i = 0; i < n; ++i) s.push_back(static_cast<char>('a' + i % 23));
  return s;
}

} // namespace

// The seed decides the size of chunks and buffers, and the waits. All bytes arrive in order, followed by the end.
TEST_CASE("network: bytes arrive in order, however they are split") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    prng random(seed);
    network_options o;
    o.read_max = random.between(1, 700);
    o.write_max = random.between(1, 700);
    o.buffer_bytes = random.between(1, 2000);
    o.spurious_per_mille = 50;
    o.slow_per_mille = 100;
    two_hosts h(seed, o);
    auto listening = h.right_net->listen(*h.right, second);
    received got;
    error_code error;
    h.spawn_right(receive_all(listening->get(), h.right.get(), &got));
    h.spawn_left(send_all(h.left_net.get(), h.left.get(), letters(20000), &error, false));
    h.run(600s);
    CHECK(got.bytes == letters(20000));
    CHECK(got.end == failed::eof);
    CHECK_FALSE(error);
  }
}

TEST_CASE("network: no bytes arrive before the time that their sender's clock showed") {
  network_options o;
  SUBCASE("without a limit") {}
  SUBCASE("on a slow line") {
    o.bytes_a_second = 10'000;
  }
  two_hosts h(1, o);
  h.clock.set_visit_cost(1ms);
  const auto busy = h.clock.make_loop("busy", 1);
  auto listening = h.right_net->listen(*h.right, second);
  received got;
  error_code error;
  coro::time_point shown;
  h.spawn_right(receive_all(listening->get(), h.right.get(), &got));
  busy->post([&] {
    busy->worked(200);
    shown = busy->now();
    h.spawn_left(send_all(h.left_net.get(), h.left.get(), "done", &error, false));
  });
  h.run(199ms);
  CHECK(h.left->now() >= shown);
  CHECK(h.right->now() < shown);
  CHECK(got.bytes.empty());
  h.run(10ms);
  CHECK(got.bytes == "done");
  h.clock.release(*busy);
}

// Two connections share the bytes a second of the line, and all bytes arrive.
TEST_CASE("network: connections share a slow line") {
  network_options o;
  o.bytes_a_second = 10'000;
  o.write_max = 500;
  two_hosts h(8, o);
  const coro::endpoint other{"two", 2};
  auto listening = h.right_net->listen(*h.right, second);
  auto listening_too = h.right_net->listen(*h.right, other);
  received got;
  received got_too;
  error_code error;
  h.spawn_right(receive_all(listening->get(), h.right.get(), &got));
  h.spawn_right(receive_all(listening_too->get(), h.right.get(), &got_too));
  h.spawn_left(send_all(h.left_net.get(), h.left.get(), letters(10'000), &error, false));
  h.spawn_left(send_all(h.left_net.get(), h.left.get(), letters(10'000), &error, false, other));
  h.run(1500ms);
  const std::size_t half = got.bytes.size() + got_too.bytes.size();
  CHECK(half > 14'000);
  CHECK(half <= 15'000);
  h.run(1s);
  CHECK(got.bytes == letters(10'000));
  CHECK(got_too.bytes == letters(10'000));
  CHECK_FALSE(error);
}

// Equal seeds give equal traces, and different seeds different ones.
TEST_CASE("network: the seed decides the trace") {
  const auto hash_of = [](std::uint64_t seed) {
    two_hosts h(seed);
    auto listening = h.right_net->listen(*h.right, second);
    received got;
    error_code error;
    h.spawn_right(receive_all(listening->get(), h.right.get(), &got));
    h.spawn_left(send_all(h.left_net.get(), h.left.get(), letters(3000), &error, false));
    h.run(10s);
    return h.clock.trace().hash();
  };
  CHECK(hash_of(7) == hash_of(7));
  CHECK(hash_of(7) != hash_of(8));
}

TEST_CASE("network: a partition holds bytes until it ends") {
  network_options o;
  o.reset_on_heal_per_mille = 0;
  two_hosts h(3, o);
  auto listening = h.right_net->listen(*h.right, second);
  received got;
  error_code error;
  h.spawn_right(receive_all(listening->get(), h.right.get(), &got));
  h.spawn_left(send_all(h.left_net.get(), h.left.get(), letters(100), &error, true));
  h.clock.after(400us, [&] { h.net.block(1, 2); });
  h.run(5s);
  const std::size_t before = got.bytes.size();
  h.net.unblock(1, 2);
  h.run(1s);
  CHECK(before < 100);
  CHECK(got.bytes.size() == 100);
  h.cancel();
}

// A dial across a partition times out. A dial to a host that does not listen fails.
TEST_CASE("network: dials that fail") {
  two_hosts h(4);
  error_code error;
  h.spawn_left(send_all(h.left_net.get(), h.left.get(), "x", &error, false));
  h.run(2s);
  CHECK((error == failed::connection_refused || error == failed::timed_out));
  auto listening = h.right_net->listen(*h.right, second);
  h.net.block(2, 1);
  h.spawn_left(send_all(h.left_net.get(), h.left.get(), "x", &error, false));
  h.run(999ms);
  error = {};
  h.run(100ms);
  CHECK(error == failed::timed_out);
}

// After a power failure, the connection stays half-open until the other end's bytes reach the restarted host.
TEST_CASE("network: a quiet crash leaves a half-open connection") {
  network_options o;
  o.write_max = 10;
  o.buffer_bytes = 40; // so that some bytes are always under way
  two_hosts h(5, o);
  auto listening = h.right_net->listen(*h.right, second);
  received got;
  error_code error;
  h.spawn_right(receive_all(listening->get(), h.right.get(), &got));
  h.spawn_left(send_all(h.left_net.get(), h.left.get(), letters(1000), &error, true));
  h.run(2ms);
  REQUIRE(got.accepted);
  h.net.crash(2, true);
  h.run(10s);
  CHECK_FALSE(error);
  h.net.boot(2);
  h.run(10s);
  CHECK(error == failed::connection_reset);
  h.cancel();
}

// Both ends get a reset, even during a wait.
TEST_CASE("network: a cut resets both ends") {
  two_hosts h(6);
  auto listening = h.right_net->listen(*h.right, second);
  received got;
  error_code error;
  h.spawn_right(receive_all(listening->get(), h.right.get(), &got));
  h.spawn_left(send_all(h.left_net.get(), h.left.get(), letters(10), &error, true));
  h.run(1s);
  REQUIRE(got.accepted);
  h.net.cut(1, 2);
  h.run(1s);
  CHECK(error == failed::connection_reset);
  CHECK(got.end == failed::connection_reset);
}

// Jobs run in order. After a crash, the remaining jobs run too, so that their waiters end.
TEST_CASE("worker: jobs keep their order, and abandoned ones still end") {
  struct note final : coro::worker::job {
    note(std::string& w, char n)
        : written(w)
        , name(n) {}
    void run() override { written.push_back(name); }
    void done() override { written.push_back(static_cast<char>(name - 'a' + 'A')); }
    std::string& written;
    char name;
  };
  two_hosts h(7);
  std::string written;
  note a(written, 'a');
  note b(written, 'b');
  note c(written, 'c');
  sim_worker w(h.clock, 1, {}, prng(1));
  w.submit(a, *h.left);
  w.submit(b, *h.left);
  h.run(10ms);
  CHECK(written.find('a') < written.find('b'));
  CHECK(written.size() == 4);
  w.submit(c, *h.left);
  w.abandon();
  h.clock.drain(1, 10);
  CHECK(written.size() == 6);
  h.run(1s);
  CHECK(written.size() == 6);
}

} // namespace network_test
