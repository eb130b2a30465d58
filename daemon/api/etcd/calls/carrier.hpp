#pragma once

#include "coro/task.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

namespace quorumd::api::etcd {

/// A connection that carries calls.
class carrier {
 public:
  /// Whether the client still waits for the answer.
  [[nodiscard]] virtual bool is_open(std::int32_t id) const = 0;
  /// Sends a message of the answer, with its prefix.
  virtual void answer(std::int32_t id, std::span<const std::byte> message) = 0;
  /// Sends a piece of the answer's only message. The first piece has the prefix. end() follows the last piece.
  virtual void add(std::int32_t id, std::span<const std::byte> piece) = 0;
  /// Ends the call.
  virtual void end(std::int32_t id, const grpc_status& s) = 0;
  /// Ends the call although its message is incomplete, and drops the unsent part of it.
  virtual void cut_off(std::int32_t id, const grpc_status& s) = 0;
  /// Bytes of the call that the client's flow control accepts now. 0: the client has paused the call.
  [[nodiscard]] virtual std::size_t window_of(std::int32_t) const { return SIZE_MAX; }
  /// Drops the call's unsent bytes, which the caller adds again later. False: the carrier cannot do that.
  [[nodiscard]] virtual bool take_back(std::int32_t) { return false; }
  /// The client is beyond limits.clients_max and asked for more than health or status.
  virtual void no_place() = 0;
  /// Runs a task. The connection lives until the task has ended.
  virtual void run(coro::task<void> t) = 0;
  /// Sends the messages that were added since the last call.
  virtual void said() = 0;

 protected:
  ~carrier() = default;
};

} // namespace quorumd::api::etcd
