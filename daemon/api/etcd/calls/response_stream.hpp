#pragma once

#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"
#include "daemon/api/session/admission_control.hpp"
#include "daemon/api/session/reply_outbox.hpp"

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

namespace quorumd::api::etcd {

/// The flow control of a call whose messages the group makes by itself, such as a watch. It is the same for gRPC, JSON
/// over HTTP, and WebSocket, which only report their window and the bytes that they have sent.
///
/// The group's loop produces messages, and the connection's loop sends them. A message may be made if the stream has
/// less than its limit unsent, and the connection's budget admits it (reply_backpressure). Otherwise the stream is
/// blocked. The producer keeps nothing meanwhile, so a client that does not read costs no further memory.
///
///     flowing ── has_capacity() fails ──▶ blocked ── half is sent, or capacity_freed() ──▶ resume() ──▶ flowing
///
/// Either state may end, once. The stream holds a slot of its connection, which therefore lives until the end. Calls
/// between the loops hold the stream itself, and do nothing after its end.
class response_stream : public std::enable_shared_from_this<response_stream> {
 public:
  /// A stream without unsent bytes may make one message of any size.
  response_stream(reply_outbox& outbox, admission_control::long_call_slot slot, std::size_t unsent_bytes_max)
      : outbox_(outbox)
      , unsent_max_(unsent_bytes_max)
      , slot_(std::move(slot)) {}
  response_stream(const response_stream&) = delete;
  response_stream& operator=(const response_stream&) = delete;
  virtual ~response_stream() = default;

  // --- on the connection's loop ---
  /// The client takes so many bytes at once.
  void set_window(std::size_t bytes) { window_ = bytes; }
  /// The socket took so many bytes of the stream's messages.
  void sent(std::size_t bytes);
  /// The window or the connection's budget may allow more.
  void capacity_freed();
  /// Ends the call without a status, because the client has left.
  void cancel();
  void fail(const grpc_status& s);

 protected:
  // --- on the group's loop ---
  [[nodiscard]] reply_outbox& outbox() const { return outbox_; }
  [[nodiscard]] node::keyspace& the_keyspace() const { return outbox_.session().node.the_keyspace(); }

  /// Whether a message with so many bytes of events may be made.
  [[nodiscard]] bool has_capacity(std::size_t bytes);
  /// Such a message follows in this turn. It counts as unsent until clear_promises().
  void promise(std::size_t bytes);
  void clear_promises() { promised_ = 0; }
  /// Memory for a message that takes several turns to make. Empty: the stream is blocked.
  [[nodiscard]] reservation reserve_for_join(std::size_t bytes);

  /// `encode` is described at stage_message().
  template <class Encode>
  void send(Encode encode) {
    QUORUMD_INVARIANT(!has_ended_, "no message follows the end of a stream");
    outbox_.push(the_keyspace(), [&](wire::byte_buffer& out) {
      const std::size_t before = out.size();
      stage_message(out, staged_kind::part, slot_.to.id, encode);
      unsent_ += out.size() - before - staged_head_bytes;
    });
  }
  void end(const grpc_status& s) { finish(&s); }
  [[nodiscard]] bool ended() const { return has_ended_; }

  /// A message that has_capacity() refused may fit now.
  virtual void resume() = 0;
  /// The call has ended. The producer leaves the group, and releases its reservations.
  virtual void leave_group() = 0;

 private:
  /// The size of a message besides its events.
  static constexpr std::size_t message_overhead = 128;

  void finish(const grpc_status* s);

  // Either loop.
  reply_outbox& outbox_;
  const std::size_t unsent_max_;
  std::atomic<std::size_t> unsent_{0};
  std::atomic<std::size_t> window_{0};
  std::atomic<bool> is_blocked_{false};

  // The group's loop.
  admission_control::long_call_slot slot_;
  std::size_t promised_ = 0;
  bool has_ended_ = false;
};

} // namespace quorumd::api::etcd
