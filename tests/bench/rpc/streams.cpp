#include "tests/bench/rpc/streams.hpp"

#include <climits>
#include <exception>
#include <utility>

namespace quorumd::bench {
namespace {

wire::peer_info current_peer() {
  wire::peer_info info;
  return info;
}

coro::task<void> failing_loudly(coro::task<void> t) {
  try {
    co_await std::move(t);
  } catch (const std::exception& e) {
    fail(e.what());
  }
}

} // namespace

peer_link::peer_link(host& h, std::unique_ptr<coro::stream> s, bool dialed, writes how, handler on_batch)
    : how_(how)
    , on_batch_(std::move(on_batch))
    , socket_(*s)
    , stream_(h.loop(), options_, std::move(s), wire::frame_reader(wire::peer_frame_max, options_.read_bytes),
              current_peer(), dialed, *this, counters_)
    , blocked_(h.loop()) {
  stream_.start();
  if (how_ == writes::coalesced) return;
  socket_.limit_unsent(INT_MAX); // the peer_stream's limit would hold the naive way back
  h.spawn(write_when_room());
}

void peer_link::on_ended() {
  if (stream_.dialed_here()) fail("the stream to the server ended: " + stream_.reason());
}

void peer_link::send(const wire::peer_message& m) {
  if (how_ == writes::coalesced) return stream_.send(m);
  const bool waiting = !unsent_.empty();
  wire::encode_peer(unsent_, m);
  if (!waiting && !write_frames()) blocked_.set();
}

bool peer_link::write_frames() {
  while (!unsent_.empty()) {
    if (frame_left_ == 0) frame_left_ = wire::frame_bytes(unsent_.bytes());
    const auto n = socket_.write_some(unsent_.bytes().first(frame_left_));
    if (!n && coro::would_block(n.error())) return false;
    if (!n) fail("sending: " + n.error().message());
    unsent_.consume(*n);
    frame_left_ -= *n;
  }
  return true;
}

coro::task<void> peer_link::write_when_room() {
  for (;;) {
    co_await blocked_.wait();
    do {
      co_await socket_.writable();
    } while (!write_frames());
  }
}

void host::spawn(coro::task<void> t) {
  loop_.post([this, guarded = failing_loudly(std::move(t))]() mutable { tasks_.spawn(std::move(guarded)); });
}

void host::run(coro::task<void> t) {
  spawn(std::move(t));
  rest();
}

void host::serve(server_side& side, writes how, peer_link::handler on_batch) {
  auto listener = network_.listen(loop_, {"127.0.0.1", 0});
  if (!listener) fail("listening: " + listener.error().message());
  const std::uint16_t port = (*listener)->local().port;
  spawn(accept_links(std::move(*listener), how, std::move(on_batch)));
  side.ready(port);
}

coro::task<void> host::accept_links(std::unique_ptr<coro::acceptor> from, writes how, peer_link::handler on_batch) {
  for (;;) {
    auto s = co_await from->accept(loop_);
    if (!s) fail("accepting: " + s.error().message());
    links_.emplace_back(*this, std::move(*s), false, how, on_batch);
  }
}

coro::task<peer_link*> host::dial(std::uint16_t port, writes how, peer_link::handler on_batch) {
  auto connecting = network_.connect(loop_, {"127.0.0.1", port}, std::chrono::seconds(10));
  auto s = co_await std::move(connecting);
  if (!s) fail("connecting: " + s.error().message());
  co_return &links_.emplace_back(*this, std::move(*s), true, how, std::move(on_batch));
}

} // namespace quorumd::bench
