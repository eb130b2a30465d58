#pragma once

#include "daemon/api/etcd/send_window.hpp"
#include "daemon/api/etcd/staging.hpp"
#include "daemon/api/reply_outbox.hpp"
#include "daemon/node/common/requests/request.hpp"

#include <cstddef>
#include <cstdint>

namespace quorumd::api::etcd {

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

} // namespace quorumd::api::etcd
