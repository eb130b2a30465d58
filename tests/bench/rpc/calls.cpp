// A task and a connection for each call, against one multiplexed stream.
#include "tests/bench/rpc/blocking.hpp"
#include "tests/bench/rpc/call_load.hpp"
#include "tests/bench/rpc/problems.hpp"
#include "tests/bench/rpc/streams.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

#include <atomic>
#include <latch>
#include <thread>

namespace quorumd::bench {
namespace {

using tcp = boost::asio::ip::tcp;
using loop_socket = boost::asio::basic_stream_socket<tcp, coro::executor>;
using loop_acceptor = boost::asio::basic_socket_acceptor<tcp, coro::executor>;

constexpr std::size_t call_read_bytes = 1024;

figures call_figures(const cost& c, double made) {
  require(c.server.handled == made, "the server handled another number of calls than the client made");
  return {made / c.seconds, c.both(&usage::cpu_us) / made, c.both(&usage::peak_mib), c.both(&usage::switches) / made};
}

wire::byte_buffer encoded_call(std::uint64_t id) {
  chunk_arena arena(0);
  wire::byte_buffer out;
  wire::encode_peer(out, make_call(arena, id));
  return out;
}

wire::forward_reply handle_call(const wire::peer_message& m) {
  count_handled(1);
  return answer_to(std::get<wire::forward_request>(m));
}

// --- threads ---

void answer_in_thread(connection& c) {
  inbox in(call_read_bytes);
  wire::byte_buffer out;
  for (auto got = c.receive(in); !got.empty(); got = c.receive(in)) {
    wire::encode_peer(out, handle_call(got[0]));
    c.write(out.bytes());
    out.clear();
  }
}

void call_and_wait(const connection& c, inbox& in, std::uint64_t id) {
  c.write(encoded_call(id).bytes());
  const auto got = c.receive(in);
  require(got.size() == 1, "a call got no answer");
  check_answer(got[0], id);
}

void call_in_threads(client_side& side, int callers, steady::duration length, bool pooled) {
  std::latch warm(callers), start(1), done(callers);
  std::atomic<std::uint64_t> made = 0;
  steady::time_point until;
  const auto repeat = [&](const auto& call) {
    call(0);
    warm.count_down();
    start.wait();
    do call(++made);
    while (steady::now() < until);
    done.count_down();
    rest();
  };
  std::vector<std::thread> threads;
  for (int i = 0; i < callers; ++i) {
    threads.emplace_back([&] {
      inbox in(call_read_bytes);
      if (!pooled) repeat([&](std::uint64_t id) { call_and_wait(connection::dial(side.port()), in, id); });
      const connection kept = connection::dial(side.port());
      repeat([&](std::uint64_t id) { call_and_wait(kept, in, id); });
    });
  }
  warm.wait();
  side.begin();
  until = steady::now() + length;
  start.count_down();
  done.wait();
  side.finish(call_figures(side.end(), static_cast<double>(made)));
}

// --- coroutines ---

coro::task<void> answer_in_coroutine(loop_socket s) {
  inbox in(call_read_bytes);
  wire::byte_buffer out;
  for (;;) {
    const auto room = in.room();
    const auto [ended, n] = co_await s.async_read_some(boost::asio::buffer(room.data(), room.size()),
                                                       boost::asio::as_tuple(coro::use_task));
    if (ended) co_return;
    for (const wire::peer_message& m : in.received(n)) wire::encode_peer(out, handle_call(m));
    co_await boost::asio::async_write(s, boost::asio::buffer(out.bytes().data(), out.size()), coro::use_task);
    out.clear();
  }
}

coro::task<void> accept_calls(host* h, loop_acceptor listener) {
  for (;;) {
    loop_socket s(listener.get_executor());
    co_await listener.async_accept(s, coro::use_task);
    h->spawn(answer_in_coroutine(std::move(s)));
  }
}

void serve_with_coroutines(server_side& side) {
  host h;
  loop_acceptor listener(h.loop().get_executor(), {boost::asio::ip::address_v4::loopback(), 0});
  const std::uint16_t port = listener.local_endpoint().port();
  h.spawn(accept_calls(&h, std::move(listener)));
  side.ready(port);
}

coro::task<void> dial_and_call(coro::executor on, tcp::endpoint to, steady::time_point until, std::uint64_t* made,
                               std::latch* done) {
  inbox in(call_read_bytes);
  do {
    const std::uint64_t id = ++*made;
    loop_socket s(on, tcp::v4());
    s.set_option(loop_socket::linger(true, 0)); // as in connection::dial()
    co_await s.async_connect(to, coro::use_task);
    const wire::byte_buffer out = encoded_call(id);
    co_await boost::asio::async_write(s, boost::asio::buffer(out.bytes().data(), out.size()), coro::use_task);
    std::span<wire::peer_message> got;
    while (got.empty()) {
      const auto room = in.room();
      const std::size_t n = co_await s.async_read_some(boost::asio::buffer(room.data(), room.size()), coro::use_task);
      got = in.received(n);
    }
    check_answer(got[0], id);
  } while (steady::now() < until);
  done->count_down();
}

void call_in_coroutines(client_side& side, int callers, steady::duration length) {
  host h;
  const tcp::endpoint to(boost::asio::ip::address_v4::loopback(), side.port());
  std::uint64_t made = 0;
  const auto call_for = [&](steady::duration d, std::latch& done) {
    const auto until = steady::now() + d;
    for (int i = 0; i < callers; ++i) h.spawn(dial_and_call(h.loop().get_executor(), to, until, &made, &done));
    done.wait();
  };
  std::latch warm(callers), done(callers);
  call_for(length / 8, warm);
  made = 0;
  side.begin();
  call_for(length, done);
  side.finish(call_figures(side.end(), static_cast<double>(made)));
}

// --- quorumd's way ---

void serve_one_stream(server_side& side) {
  host().serve(side, writes::coalesced, [](peer_link& from, auto& batch) {
    for (const wire::peer_message& m : batch) from.send(handle_call(m));
  });
}

} // namespace

void calls(table& t) {
  t.columns("calls at a time", {"calls/s", "CPU a call (us)", "memory (MiB)", "context switches a call"});
  const steady::duration length = t.round(350);
  for (const int n : {1, 16, 256, 1000}) {
    const auto threads = [&](bool pooled) {
      return run_pair([](server_side& s) { serve_with_threads(s, answer_in_thread); },
                      [&](client_side& c) { call_in_threads(c, n, length, pooled); });
    };
    const auto coroutines = [&] {
      return run_pair(serve_with_coroutines, [&](client_side& c) { call_in_coroutines(c, n, length); });
    };
    const auto stream = [&] {
      return run_pair(serve_one_stream, [&](client_side& c) {
        call_on_streams(c, {.calls_each = static_cast<std::size_t>(n), .length = length},
                        [](const cost& spent, double made, const auto&) { return call_figures(spent, made); });
      });
    };
    t.compare(with_commas(n), {{"thread and connection a call", [&] { return threads(false); }},
                               {"coroutine and connection a call", coroutines},
                               {"pool of threads and connections", [&] { return threads(true); }},
                               {"quorumd: one stream", stream}});
  }
  t.method("A call carries 256 bytes, and the server answers at once. All ways use quorumd's codec. The first two ways "
           "close each connection with a reset, which spares them TIME_WAIT. The pool keeps a connection and two "
           "threads for each caller. The stream also coalesces its writes. CPU, context switches and peak resident "
           "memory are sums of both processes; the kernel's memory for sockets and threads is not included.");
}

} // namespace quorumd::bench
