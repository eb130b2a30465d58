#pragma once

#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "daemon/api/etcd/grpc_status.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct nghttp2_session;

namespace quorumd::mirror {

using api::etcd::grpc_code;
using api::etcd::grpc_status;

/// A gRPC client's connection, with one call at a time. Its functions block while the loop does the I/O. It reads only
/// during next(), so a stream that nobody takes from waits in the server.
class grpc_line {
 public:
  static constexpr std::size_t message_bytes_max = std::size_t{256} * 1024 * 1024;

  /// If the dial fails, every call ends with the reason.
  grpc_line(coro::loop& l, coro::network& n, const coro::endpoint& to, bool tls, coro::duration timeout);
  grpc_line(const grpc_line&) = delete;
  grpc_line& operator=(const grpc_line&) = delete;
  ~grpc_line();

  /// Begins a call with one message. The previous call must have ended.
  void begin(const std::string& path, const std::string& message, const std::string& token);
  /// The call's next message. Nothing if the call has ended, or if no byte moved for that long.
  [[nodiscard]] std::optional<std::string> next(coro::duration patience);
  /// Nothing while the call goes on.
  [[nodiscard]] std::optional<grpc_status> outcome() const;

 private:
  void open_session();
  [[nodiscard]] coro::task<void> pump(coro::duration patience);
  [[nodiscard]] coro::task<bool> wait(coro::duration patience);
  [[nodiscard]] coro::task<void> close();
  void write();
  [[nodiscard]] bool read();
  [[nodiscard]] bool has_message() const;
  void take_header(std::string_view name, std::string_view value);

  coro::loop& loop_;
  const std::string authority_;
  const bool tls_;
  std::unique_ptr<coro::stream> stream_;
  nghttp2_session* session_ = nullptr;
  std::span<const std::byte> unwritten_; ///< in the session's buffer
  std::optional<grpc_status> broken_;

  // The call.
  std::string request_;
  std::size_t request_sent_ = 0;
  std::string received_;
  std::size_t received_taken_ = 0;
  grpc_status status_;
  bool ended_ = false;
};

} // namespace quorumd::mirror
