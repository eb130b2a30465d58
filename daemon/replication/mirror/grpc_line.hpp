#pragma once

#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/replication/mirror/mirror.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

struct nghttp2_session;

namespace quorumd::mirror {

using api::etcd::grpc_code;
using api::etcd::grpc_status;

/// A message with gRPC's prefix. The body of a call is a sequence of these.
[[nodiscard]] std::string framed(const std::string& message);

struct grpc_reply {
  grpc_status status;
  std::vector<std::string> messages{};
};

/// A gRPC client's connection. Its functions block while the loop does the I/O. It reads only during them, so a stream
/// that nobody takes from waits in the server.
class grpc_line {
 public:
  /// If the dial fails, every call ends with the reason.
  grpc_line(const side& s, const coro::endpoint& to);
  grpc_line(const grpc_line&) = delete;
  grpc_line& operator=(const grpc_line&) = delete;
  ~grpc_line();

  /// Makes one call for each body, without waiting for answers in between. A call has no reply
  /// if no byte moved for the time `patience`.
  [[nodiscard]] std::vector<std::optional<grpc_reply>>
  exchange(const std::string& path, std::vector<std::string> bodies, const std::string& token, coro::duration patience);

  /// Begins a call whose answer is a stream. The line then serves only this call.
  void begin(const std::string& path, std::string body, const std::string& token);
  /// That call's next message. Nothing if the call has ended, or if no byte moved for that long.
  [[nodiscard]] std::optional<std::string> next(coro::duration patience);
  /// Nothing while that call goes on.
  [[nodiscard]] std::optional<grpc_status> outcome() const;

  [[nodiscard]] bool is_broken() const { return broken_.has_value(); }

 private:
  struct call {
    std::string request;
    std::size_t sent = 0;
    std::string received{};
    std::size_t taken = 0;
    grpc_status status{grpc_code::unavailable, "the server ended the call"};
    bool ended = false;

    [[nodiscard]] bool has_message() const;
    [[nodiscard]] std::string take_message();
  };

  void open_session();
  /// Sends and receives until all calls have ended, or until `stream` has a message.
  [[nodiscard]] coro::task<void> pump(coro::duration patience, const call* stream);
  [[nodiscard]] coro::task<bool> wait(coro::duration patience);
  [[nodiscard]] coro::task<void> close();
  void write();
  [[nodiscard]] bool read();
  [[nodiscard]] call* find(std::int32_t stream_id);
  void take_header(std::int32_t stream_id, std::string_view name, std::string_view value);
  void take_data(std::int32_t stream_id, std::string_view data);
  void take_end(std::int32_t stream_id);

  coro::loop& loop_;
  blocking_thread& thread_;
  const std::string authority_;
  const bool tls_;
  const std::size_t message_bytes_max_;
  const std::string greeting_;
  std::unique_ptr<coro::stream> stream_;
  nghttp2_session* session_ = nullptr;
  std::span<const std::byte> unwritten_; ///< the greeting, or in the session's buffer
  std::optional<grpc_status> broken_;
  std::map<std::int32_t, call> calls_; ///< by stream id, which is the order of their beginning
  std::size_t unended_ = 0;
};

} // namespace quorumd::mirror
