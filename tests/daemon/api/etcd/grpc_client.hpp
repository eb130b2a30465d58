#pragma once

#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "tests/cluster/raw_client.hpp"

#include <google/protobuf/message_lite.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

struct nghttp2_session;

namespace quorumd::testing {

/// A simple gRPC client on one connection. It sends exactly the given bytes, also invalid ones. All calls block with a
/// time limit.
class grpc_client {
 public:
  using headers = std::vector<std::pair<std::string, std::string>>;
  /// The result of a call.
  struct answer {
    bool closed = false;     ///< the stream has ended
    std::uint32_t reset = 0; ///< HTTP/2's error code, if the stream was reset
    int blocks = 0;          ///< number of header blocks, with trailers
    std::string http;        ///< :status
    std::string code;        ///< grpc-status
    std::string text;        ///< grpc-message
    std::string body;        ///< messages with gRPC's prefixes
    [[nodiscard]] bool ok() const { return code == "0"; }
    /// The first message.
    template <class Message>
    [[nodiscard]] Message as() const {
      Message m;
      if (body.size() >= 5) m.ParseFromString(body.substr(5));
      return m;
    }
  };

  /// `window` is the size of each stream's HTTP/2 window.
  explicit grpc_client(const place& at, std::uint32_t window = 16U << 20);
  ~grpc_client();
  grpc_client(const grpc_client&) = delete;
  grpc_client& operator=(const grpc_client&) = delete;

  /// Begins a call and returns its stream. The next turn() sends it. With `ends` false, more messages may follow.
  std::int32_t begin(std::string_view path, std::string body, const headers& more = {}, bool ends = true);
  void reset(std::int32_t stream);
  /// say() and say_bytes() add to a call that was begun with `ends` false. half_close() ends its requests.
  void say(std::int32_t stream, const google::protobuf::MessageLite& m);
  void say_bytes(std::int32_t stream, std::string_view bytes);
  void half_close(std::int32_t stream);
  /// The next turn() sends these bytes as they are.
  void add_raw(std::string_view bytes) { pending_ += bytes; }
  /// Opens the stream's window by so many bytes.
  void open_window(std::int32_t stream, std::int32_t bytes);
  /// The next message of the call. It is empty if the time passes or the call ends.
  template <class Message>
  [[nodiscard]] Message next(std::int32_t stream, std::chrono::milliseconds at_most = std::chrono::seconds(10)) {
    Message m;
    m.ParseFromString(next_message(stream, at_most));
    return m;
  }
  /// Whether no message comes for so long.
  [[nodiscard]] bool silent(std::int32_t stream, std::chrono::milliseconds so_long);
  [[nodiscard]] const answer& so_far(std::int32_t stream) { return answers_[stream]; }
  /// Sends and reads once. False: the connection has ended.
  bool turn(std::chrono::milliseconds at_most);
  /// Waits until the call has ended.
  answer wait(std::int32_t stream, std::chrono::milliseconds at_most = std::chrono::seconds(10));
  [[nodiscard]] answer call(std::string_view path, const google::protobuf::MessageLite& m, const headers& more = {});
  /// Encodes a message with gRPC's prefix.
  [[nodiscard]] static std::string framed(const google::protobuf::MessageLite& m);
  [[nodiscard]] bool told_to_go() const { return told_to_go_; }
  [[nodiscard]] std::size_t bytes_read() const { return bytes_read_; }

 private:
  [[nodiscard]] bool has_message(std::int32_t stream);
  [[nodiscard]] std::string next_message(std::int32_t stream, std::chrono::milliseconds at_most);
  struct outgoing {
    std::string body;
    std::size_t sent = 0;
    bool ends = true;
  };
  struct callbacks;

  int fd_ = -1;
  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, answer> answers_;
  std::map<std::int32_t, outgoing> bodies_;
  std::string pending_;
  bool told_to_go_ = false;
  std::size_t bytes_read_ = 0;
};

} // namespace quorumd::testing
