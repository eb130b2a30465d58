#pragma once

#include "coro/asio_network.hpp"
#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "coro/task_group.hpp"
#include "tests/bench/rpc/processes.hpp"
#include "wire/peer_stream.hpp"

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::bench {

enum class writes {
  coalesced, ///< through the queue of the peer_stream, as in quorumd
  one_each,  ///< past the queue: each message is a frame, and is written at once
};

class host;

/// quorumd's peer_stream with its default options, without the handshake. It belongs to its host's loop.
class peer_link final : private wire::peer_stream_events {
 public:
  /// Gets the messages of one read.
  using handler = std::function<void(peer_link&, std::vector<wire::peer_message>&)>;

  peer_link(host& h, std::unique_ptr<coro::stream> s, bool dialed, writes how, handler on_batch);
  void send(const wire::peer_message& m);

 private:
  void on_messages(std::vector<wire::peer_message>& batch, wire::inbound_hold) override { on_batch_(*this, batch); }
  void on_writable(bool) override {}
  void on_queue(std::size_t) override {}
  void on_bad_frame(const std::string& reason) override { fail("a bad frame: " + reason); }
  void on_ended() override;

  /// Writes the unsent frames one by one. Returns false if the socket is full.
  bool write_frames();
  coro::task<void> write_when_room();

  const writes how_;
  const handler on_batch_;
  coro::stream& socket_;
  const wire::transport_options options_{};
  wire::peer_counters counters_;
  wire::peer_stream stream_;

  // Only for writes::one_each:
  wire::byte_buffer unsent_;
  std::size_t frame_left_ = 0;
  coro::event blocked_;
};

/// A running loop with its tasks and links. It must live until the process is killed.
class host {
 public:
  host() { loop_.start(); }
  [[nodiscard]] coro::loop& loop() { return loop_; }

  /// Any thread may call it. An exception in the task fails the round.
  void spawn(coro::task<void> t);
  /// Runs the client's task, which ends with client_side::finish().
  [[noreturn]] void run(coro::task<void> t);
  /// Listens on a free port, and makes a link of each connection.
  [[noreturn]] void serve(server_side& side, writes how, peer_link::handler on_batch);
  [[nodiscard]] coro::task<peer_link*> dial(std::uint16_t port, writes how, peer_link::handler on_batch);

 private:
  coro::task<void> accept_links(std::unique_ptr<coro::acceptor> from, writes how, peer_link::handler on_batch);

  coro::steady_clock clock_;
  coro::loop loop_{"bench", clock_};
  coro::asio_network network_;
  coro::task_group tasks_{loop_};
  std::list<peer_link> links_;
};

} // namespace quorumd::bench
