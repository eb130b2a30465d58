#pragma once

#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"
#include "daemon/api/session/reply_outbox.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace quorumd::api::etcd {

/// Counts the unsent bytes of a call with many answers. The group's loop adds them, and the connection's loop removes
/// them.
class send_window {
 public:
  /// A call gets no more messages while so many bytes are unsent. It always has room if nothing is unsent.
  [[nodiscard]] std::size_t unsent_max() const { return unsent_max_; }
  /// Call it before the group's loop knows the call.
  void set_unsent_max(std::size_t bytes) { unsent_max_ = bytes; }
  /// Bytes that the receiver takes at once.
  [[nodiscard]] std::size_t credit() const { return credit_.load(); }
  void set_credit(std::size_t bytes) { credit_ = bytes; }

  void add(std::size_t bytes) { unsent_ += bytes; }
  [[nodiscard]] std::size_t unsent() const { return unsent_.load(); }
  /// The sender has found no room, and wants to be resumed.
  void want_room() { room_wanted_ = true; }

  /// Returns whether the sender waits, and half of the limit is free. Then there is enough to send for a wake-up.
  [[nodiscard]] bool remove(std::size_t bytes) {
    const std::size_t now = unsent_.fetch_sub(bytes) - bytes;
    return room_wanted_.load() && now <= unsent_max_ / 2;
  }
  /// Whether the caller must resume the sender.
  [[nodiscard]] bool take_wish() { return room_wanted_.exchange(false); }

 private:
  std::size_t unsent_max_ = std::size_t{4} * 1024 * 1024;
  std::atomic<std::size_t> credit_{0};
  std::atomic<std::size_t> unsent_{0};
  std::atomic<bool> room_wanted_{false};
};

/// The part of a call with many answers that belongs to the group's loop. The connection reaches it through a
/// stream_handle. The call holds a place of its connection, and the connection lives until the call has ended.
class call_stream {
 public:
  call_stream(reply_outbox& outbox, std::int32_t id, const node::reply_to& place)
      : outbox_(outbox)
      , id_(static_cast<std::uint64_t>(id))
      , place_(place) {}
  call_stream(const call_stream&) = delete;
  call_stream& operator=(const call_stream&) = delete;
  virtual ~call_stream() = default;

  /// From either loop.
  [[nodiscard]] send_window& window() { return window_; }

  /// There may be room again.
  void room_came();
  /// Ends the call without a status, because the client has left.
  void close();
  /// Whether the call has ended. Requests to it then have no effect.
  [[nodiscard]] bool ended() const { return ended_; }
  /// Ends the call with that status.
  void end(const grpc_status& s);

 protected:
  [[nodiscard]] reply_outbox& outbox() const { return outbox_; }
  [[nodiscard]] node::keyspace& the_keyspace() const { return outbox_.session().node.the_keyspace(); }
  /// Whether so many more bytes may be made. Promised bytes count until said().
  [[nodiscard]] bool has_room(std::size_t bytes);
  /// Takes from shared_memory::joins for a message that takes several turns to make. False: there is no room now.
  [[nodiscard]] bool reserve(std::size_t bytes);
  void promised(std::size_t bytes) { promised_ += bytes; }
  void said() { promised_ = 0; }
  /// Sends a message. `encode` is described at stage_message().
  template <class Encode>
  void say(Encode encode) {
    outbox_.say(the_keyspace(), [&](wire::byte_buffer& out) {
      const std::size_t before = out.size();
      stage_message(out, staged_kind::part, id_, encode);
      window_.add(out.size() - before - staged_head_bytes);
    });
  }

  /// The call has ended. It gives up its part in the group.
  virtual void give_up() = 0;
  /// There may be room for messages that has_room() denied.
  virtual void resume() = 0;

 private:
  void finish(const grpc_status* s);

  reply_outbox& outbox_;
  const std::uint64_t id_;
  const node::reply_to place_;
  send_window window_;
  std::size_t promised_ = 0;
  bool ended_ = false;
};

/// Tells a call_stream on the group's loop what happens to its client. Belongs to the connection's loop.
class stream_handle {
 public:
  stream_handle(node::keyspace_host& n, std::shared_ptr<call_stream> stream)
      : node_(n)
      , stream_(std::move(stream)) {}

  /// The socket took so many bytes of the stream's messages.
  void left(std::size_t bytes) {
    if (stream_->window().remove(bytes)) room_came();
  }
  /// There may be room again.
  void room_came() {
    if (stream_->window().take_wish()) node_.call([stream = stream_](node::keyspace&) { stream->room_came(); });
  }
  /// The client has left.
  void close() {
    node_.call([stream = stream_](node::keyspace&) { stream->close(); });
  }
  void end(const grpc_status& s) {
    node_.call([stream = stream_, s](node::keyspace&) { stream->end(s); });
  }

 private:
  node::keyspace_host& node_;
  std::shared_ptr<call_stream> stream_;
};

} // namespace quorumd::api::etcd
