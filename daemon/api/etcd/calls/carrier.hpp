#pragma once

#include "coro/task.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

namespace quorumd::api::etcd {

/// Takes the answer of a call, as gRPC's messages. The HTTP/2 connection sends them as they are, and a json_call
/// translates them. No function closes the call.
class message_sink {
 public:
  /// Sends a message with its prefix.
  virtual void send(std::int32_t id, std::span<const std::byte> message) = 0;
  /// Sends a piece of the answer's only message. The first piece has the prefix. end() follows the last piece.
  virtual void send_piece(std::int32_t id, std::span<const std::byte> piece) = 0;
  virtual void end(std::int32_t id, const grpc_status& s) = 0;
  /// Ends the call although its message is incomplete, and drops the unsent part of it.
  virtual void cut_off(std::int32_t id, const grpc_status& s) = 0;
  /// Drops the call's unsent bytes, which the caller sends again later. False: the sink cannot do that.
  [[nodiscard]] virtual bool take_back(std::int32_t) { return false; }

 protected:
  ~message_sink() = default;
};

/// A connection that carries calls.
class carrier {
 public:
  /// Whether the client still waits for the answer.
  [[nodiscard]] virtual bool is_open(std::int32_t id) const = 0;
  /// Bytes of the call that the client's flow control accepts now. 0: the client has paused the call.
  [[nodiscard]] virtual std::size_t window_of(std::int32_t) const { return SIZE_MAX; }
  /// Runs a task. The connection lives until the task has ended.
  virtual void run(coro::task<void> t) = 0;
  /// Sends the messages that were added outside of its own events. It may close calls that have ended.
  virtual void flush() = 0;

 protected:
  ~carrier() = default;
};

} // namespace quorumd::api::etcd
