#pragma once

#include "consensus/raft/message.hpp"
#include "coro/clock.hpp"
#include "coro/entropy.hpp"
#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "coro/task.hpp"
#include "metrics/histogram.hpp"
#include "wire/handshake.hpp"
#include "wire/inbound_window.hpp"
#include "wire/peer_message.hpp"
#include "wire/peer_sender.hpp"

#include <boost/system/result.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::wire {

/// The node's side of the transport. Called on the transport's loop; must not wait.
class peer_handler {
 public:
  virtual ~peer_handler() = default;
  /// A stream to the member is open until on_peer_down. Messages that are sent during this call reach it.
  virtual void on_peer_up(node_id id, const peer_info& info) = 0;
  /// The stream ended. Messages without an answer may have arrived or not.
  virtual void on_peer_down(node_id id, const std::string& reason) = 0;
  /// This node was removed: the member has applied a change of the members without it, at this index or earlier.
  virtual void on_removed(node_id /*by*/, log_index /*at*/) {}
  /// This node has no history yet, and the member at that address knows an earlier data directory of it.
  virtual void on_started_before(const std::string& /*address*/) {}
  /// All messages of one turn, in order. The handler may move them out of the batch. It destroys the hold when it has
  /// finished with them: above transport_options::inbound_bytes_max, the transport reads nothing more.
  virtual void on_peer_messages(node_id from, std::vector<peer_message>& batch, inbound_hold hold) = 0;
  /// The queue to the member is full (stop sending log, forwards and snapshots), or has room again.
  virtual void on_peer_writable(node_id id, bool writable) = 0;
  /// Checks the incarnation of the member's data directory. Returns nothing if the member may connect. Otherwise
  /// returns the reason, which both sides report. `members_index` is the newest change of members that the other node
  /// knows. If it is later than this node's, the member may have been replaced meanwhile.
  [[nodiscard]] virtual std::optional<std::string> check_incarnation(node_id id, incarnation seen,
                                                                     log_index members_index) = 0;
  /// A node at these addresses asks to join. Calls `done` on the transport's loop, unless this node stops.
  /// `may_add_itself`: it asks for that, this node allows it, and its certificate proves its name or first address.
  virtual void on_newcomer(std::string /*name*/, std::vector<std::string> /*addresses*/, bool /*may_add_itself*/,
                           std::function<void(admission)> done) {
    done({});
  }
};

/// Events for the log. Called on the transport's loop. Repeated failures of one kind are reported once.
class peer_observer {
 public:
  virtual ~peer_observer() = default;
  /// The member could not be reached at the address. The transport tries again.
  virtual void on_dial_failed(node_id, const std::string& /*address*/, const std::string& /*reason*/) {}
  /// This node refused a stream at the handshake. The id is 0 if the other node did not send one.
  virtual void on_handshake_refused(node_id, const std::string& /*remote*/, const std::string& /*reason*/) {}
  /// The other node refused this one for the given reason.
  virtual void on_refused_by_peer(node_id, const std::string& /*remote*/, const std::string& /*reason*/) {}
  virtual void on_stream_began(node_id, const std::string& /*remote*/) {}
  /// An established stream has ended. Not called if two members dialed each other at the same time and one of the
  /// streams was closed for that.
  virtual void on_stream_ended(node_id, const std::string& /*remote*/, const std::string& /*reason*/) {}
  /// An invalid frame arrived, and its stream is closed.
  virtual void on_bad_frame(node_id, const std::string& /*remote*/, const std::string& /*reason*/) {}
  /// Another stream with the same member replaced this one.
  virtual void on_stream_replaced(node_id, const std::string& /*remote*/, const std::string& /*reason*/) {}
  /// The listener could not accept a connection, for example for lack of file descriptors. It continues after a pause.
  virtual void on_accept_failed(const std::string& /*reason*/) {}
};

struct transport_options {
  local_identity self;
  coro::endpoint listen; ///< port 0: the system chooses one
  std::vector<coro::endpoint> listen_also{};
  bool auto_join = false; ///< see peer_handler::on_newcomer()

  /// A silent stream is probed after three heartbeats. It is closed after six, or after the election timeout if that is
  /// longer. set_patience() may lengthen both times, and shortens them only for the stream to the leader.
  coro::duration heartbeat = std::chrono::milliseconds(50);
  coro::duration election_timeout{}; ///< the configured one, which is above the round trip of every line
  coro::duration connect_timeout = std::chrono::seconds(2);
  coro::duration handshake_timeout = std::chrono::seconds(10);
  coro::duration frame_time_max = std::chrono::seconds(10); ///< time limit for a frame, from its first byte to its last
  coro::duration redial_min = std::chrono::milliseconds(50);
  coro::duration redial_max = std::chrono::seconds(1);
  coro::duration flush_timeout = std::chrono::milliseconds(250); ///< stop() waits this long for queued messages

  /// The queue to a peer counts as full, and has room again at half of it.
  std::size_t queue_pause_bytes = std::size_t{32} * 1024 * 1024;
  std::size_t queue_bytes_max = std::size_t{64} * 1024 * 1024; ///< above it, the stream is closed
  std::size_t unsent_bytes_max = std::size_t{128} * 1024;      ///< in the kernel; less on slow lines, like block_bytes
  std::size_t block_bytes = std::size_t{256} * 1024;           ///< written before more urgent data gets its turn
  std::size_t coalesce_bytes = std::size_t{64} * 1024;         ///< up to this size, all classes leave in one write
  std::size_t read_bytes = std::size_t{256} * 1024;            ///< for one read
  std::size_t batch_bytes_max = std::size_t{1024} * 1024;      ///< read before the batch is delivered
  std::size_t inbound_bytes_max = std::size_t{16} * 1024 * 1024; ///< received from one stream and not finished yet
  std::size_t handshakes_max = 64;                               ///< accepted streams that have sent no greeting yet
  std::size_t strangers_max = 64; ///< connected nodes that are no members by this node's configuration
  bool bounds_delay = false;      ///< log and bulk pass a send_window
};

/// Counters for metrics and status.
struct peer_counters {
  node_id id;
  bool connected = false;
  std::uint64_t streams = 0; ///< established so far
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  std::uint64_t reads = 0; ///< system calls
  std::uint64_t writes = 0;
  std::uint64_t dropped = 0; ///< messages for a member without a stream
  std::size_t queued_bytes = 0;
  metrics::histogram queue_waits; ///< nanoseconds that the oldest bytes of each write were queued
  metrics::histogram write_bytes; ///< size of each write
};

/// The streams to all members, and to nodes that may have become members by a change that this node does not know yet.
/// It has one listener, one dialer, and at most one stream for each node. Everything runs on its loop. Messages from
/// other loops arrive in batches through a mailbox.
///
/// A message for a member without a stream is dropped. The core sends again, and on_peer_down tells those who wait for
/// an answer. Messages of one class (see `traffic`) arrive in order.
class transport final : public peer_sender {
 public:
  transport(coro::loop& l, coro::network& net, coro::entropy& random, transport_options o, peer_handler& handler,
            peer_observer& observer);
  transport(const transport&) = delete;
  transport& operator=(const transport&) = delete;
  /// If the transport was started, stop() must have returned.
  ~transport() override;

  /// Listens and starts to dial. Call it on the loop. Returns an error if the address cannot be used.
  [[nodiscard]] boost::system::result<void> start();
  /// Writes queued messages (within flush_timeout), says goodbye, closes every stream and ends. Call it on the loop.
  [[nodiscard]] coro::task<void> stop();
  /// The address that the transport listens on.
  [[nodiscard]] coro::endpoint listening() const;

  void send(node_id to, peer_message m) override;
  void send(group_id group, std::vector<raft::outgoing>& messages) override;
  void send(std::vector<peer_outgoing>& messages) override;
  void set_patience(node_id leader, coro::duration patience) override;
  [[nodiscard]] bool connected(node_id id) const override;
  [[nodiscard]] absence_map absent() const override;
  [[nodiscard]] bool writable(node_id id) const override;
  [[nodiscard]] std::size_t room(node_id id) const override;
  [[nodiscard]] bool would_overflow(node_id id, std::size_t bytes) const override;

  // Only on the loop:
  /// Call it before start(). The transport then opens its port, but neither accepts nor dials until release().
  void hold();
  void release();
  /// Sets the data directories that greetings name.
  void set_directories(std::vector<known_directory> all);
  /// Sets the members as of the change at that index. The transport dials the `reachable` ones, and closes streams to
  /// all others.
  void set_members(log_index index, std::vector<member> members, const std::vector<member>& reachable);
  /// The member's greeting; nothing without a stream.
  [[nodiscard]] std::optional<peer_info> info(node_id id) const;
  [[nodiscard]] std::vector<peer_counters> counters() const;
  /// Closes the stream to the member. The transport then dials it again.
  void disconnect(node_id id, const std::string& reason);

 private:
  class impl;
  std::unique_ptr<impl> impl_;
};

} // namespace quorumd::wire
