#pragma once

#include "coro/entropy.hpp"
#include "coro/loop.hpp"
#include "coro/task_group.hpp"
#include "tests/support/named_network.hpp"
#include "tests/support/sample.hpp"
#include "tests/support/stepped_clock.hpp"
#include "wire/transport.hpp"

#include <condition_variable>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

/// Nodes in one process over real sockets on loopback, and a member with plain blocking sockets that can misbehave.
namespace quorumd::wire::test {

inline const node_id n1(1);
inline const node_id n2(2);
inline const node_id n3(3);
inline const node_id n4(4);

/// Runs f on the loop and returns its result.
template <class F>
auto on(coro::loop& l, F f) {
  std::promise<std::invoke_result_t<F>> done;
  l.post([&] {
    if constexpr (std::is_void_v<std::invoke_result_t<F>>) {
      f();
      done.set_value();
    } else {
      done.set_value(f());
    }
  });
  return done.get_future().get();
}

using namespace testing;

/// The addresses of a test's nodes.
template <class Clock>
struct basic_world {
  Clock clock;
  coro::loop loop{"wire", clock};
  named_network net;
  basic_world() { loop.start(); }
  ~basic_world() { loop.stop(); }
};
using world = basic_world<coro::steady_clock>;

/// For tests of timeouts: time stands still outside of pass().
struct stepped_world : basic_world<stepped_clock> {
  void pass(coro::duration length) { clock.pass(loop, length); }
};

/// Records the events of a transport.
class recorder final : public peer_handler, public peer_observer {
 public:
  void on_peer_up(node_id id, const peer_info& info) override;
  void on_peer_down(node_id id, const std::string& reason) override;
  void on_peer_messages(node_id from, std::vector<peer_message>& batch, inbound_hold hold) override;
  void on_peer_writable(node_id id, bool writable) override;
  std::optional<std::string> check_incarnation(node_id id, incarnation seen, log_index members_index) override;
  void on_removed(node_id by, log_index at) override;
  void on_dial_failed(node_id id, const std::string& address, const std::string& reason) override;
  void on_handshake_refused(node_id id, const std::string& remote, const std::string& reason) override;
  void on_refused_by_peer(node_id id, const std::string& remote, const std::string& reason) override;
  void on_bad_frame(node_id id, const std::string& remote, const std::string& reason) override;
  void on_stream_ended(node_id id, const std::string& remote, const std::string& reason) override;
  void on_stream_replaced(node_id id, const std::string& remote, const std::string& reason) override;

  /// Waits until an event starts with the text, after skipping the first `skip` such events. Returns false after ten
  /// seconds.
  bool saw(const std::string& text, std::size_t skip = 0);
  /// Waits until that many messages arrived.
  bool received(std::size_t count);
  std::vector<std::string> events();
  std::vector<std::string> messages();
  std::size_t count(const std::string& text);
  void refuse_incarnation(incarnation i);
  /// While `on`, received messages stay unfinished.
  void hold(bool on);

 private:
  void note(std::string event);
  template <class P>
  bool wait(P p);

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::string> events_;
  std::vector<std::string> messages_;
  std::vector<peer_message> kept_; ///< keeps their chunks alive
  std::vector<inbound_hold> holds_;
  bool holding_ = false;
  incarnation refused_;
};

local_identity identity(std::uint64_t id, std::uint64_t boot = 0);

/// A transport and its recorder on the loop.
class rig_node {
 public:
  /// `through` carries its streams, if not `net` itself.
  rig_node(coro::loop& l, named_network& net, transport_options o, coro::network* through = nullptr);
  ~rig_node();

  void stop();
  [[nodiscard]] std::uint16_t port() const { return port_; }

  recorder seen;
  coro::loop& loop;
  std::unique_ptr<transport> wire;

 private:
  named_network& net_;
  std::string name_;
  coro::system_entropy random_;
  coro::task_group stopping_;
  std::uint16_t port_ = 0;
};

transport_options options_for(std::uint64_t id, std::uint64_t boot = 0);

/// A member whose bytes the test controls.
class raw_peer {
 public:
  explicit raw_peer(std::uint16_t port);
  /// Accepts a connection from a listening descriptor.
  static std::unique_ptr<raw_peer> accepted(int listener);
  ~raw_peer();
  raw_peer(const raw_peer&) = delete;
  raw_peer& operator=(const raw_peer&) = delete;

  void say(const byte_buffer& bytes);
  void say_hello(const hello& h);
  /// A copy of the next frame's content. Empty at the end of the stream, or after ten seconds.
  std::vector<std::byte> hear();
  /// All bytes until the end of the stream.
  std::string hear_text();
  std::optional<hello> hear_hello();
  /// Reads until a goodbye or the end of the stream. Returns the reason of the goodbye.
  std::string hear_goodbye();

 private:
  raw_peer(int fd, bool);
  int fd_;
  frame_reader reader_{peer_frame_max};
};

/// A listening descriptor on loopback, and its port.
class raw_listener {
 public:
  raw_listener();
  ~raw_listener();
  raw_listener(const raw_listener&) = delete;
  raw_listener& operator=(const raw_listener&) = delete;
  [[nodiscard]] std::uint16_t port() const { return port_; }
  [[nodiscard]] std::unique_ptr<raw_peer> accept() { return raw_peer::accepted(fd_); }

 private:
  int fd_;
  std::uint16_t port_ = 0;
};

} // namespace quorumd::wire::test
