#pragma once
// Any call of gRPC, directly on nghttp2. A client with the gRPC library would take much CPU from the servers.

#include "tests/bench/peers/big_endian.hpp"
#include "tests/bench/peers/posix.hpp"
#include "tests/bench/peers/tls_session.hpp"

#include <google/protobuf/message_lite.h>
#include <nghttp2/nghttp2.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::peers {

/// gRPC sends a flag for compression and a length before each message.
inline std::string framed(const google::protobuf::MessageLite& m) {
  std::string all(1, '\0');
  append_frame(all, m.SerializeAsString());
  return all;
}

template <class Message>
void parse_into(Message& m, std::string_view bytes) {
  if (!m.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) fail("cannot parse the server's message");
}

/// One connection. A call that fails ends the program, unless it has a failure handler.
class grpc_connection {
 public:
  /// Gets each message of a call. It may begin other calls.
  using receiver = std::function<void(std::string_view message)>;
  using failure_handler = std::function<void(const std::string& why)>;

  /// With a folder of certificates, the connection uses TLS.
  explicit grpc_connection(const sockaddr_in& server, const std::string& certificates = {})
      : socket_(connect_to(server)) {
    if (!certificates.empty()) tls_.emplace(socket_, certificates);
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 16 << 20};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &window, 1);
    nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, 1 << 30);
  }
  ~grpc_connection() {
    nghttp2_session_del(session_);
    ::close(socket_);
  }
  grpc_connection(const grpc_connection&) = delete;
  grpc_connection& operator=(const grpc_connection&) = delete;

  void call(const char* path, const google::protobuf::MessageLite& request, receiver r, failure_handler f = {}) {
    begin(path, {.unsent = framed(request), .is_stream = false, .receive = std::move(r), .on_failure = std::move(f)});
  }
  /// Sends framed messages, and leaves the stream open.
  void open_stream(const char* path, std::string messages, receiver r, failure_handler f = {}) {
    begin(path,
          {.unsent = std::move(messages), .is_stream = true, .receive = std::move(r), .on_failure = std::move(f)});
  }

  /// Sends as much as the socket takes, and returns the events to wait for.
  pollfd flush() {
    const std::uint8_t* bytes = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &bytes)) > 0;)
      (tls_ ? unencrypted_ : output_) += text_of(bytes, static_cast<std::size_t>(size));
    if (tls_) tls_->encrypt(unencrypted_, output_);
    unencrypted_.clear();
    return send_some(socket_, output_);
  }
  /// Call it with the events that came.
  void receive(const pollfd& ready) {
    if ((ready.revents & ~POLLOUT) == 0) return;
    const std::string_view came = receive_some(socket_, buffer_);
    if (!tls_) return parse(came);
    tls_->feed(came);
    for (std::string_view plain; !(plain = tls_->decrypt(buffer_)).empty();) parse(plain);
  }
  /// Sends, waits at most that long, and receives.
  void turn(std::chrono::nanoseconds limit) {
    pollfd events = flush();
    if (wait_for({&events, 1}, limit)) receive(events);
  }

 private:
  static constexpr std::size_t prefix_bytes = 5;
  struct open_call {
    std::string unsent;
    bool is_stream = false;
    receiver receive;
    failure_handler on_failure;
    std::string input{}; ///< an incomplete message
    std::string status{};
    std::string status_message{};
  };

  void parse(std::string_view bytes) {
    if (nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()) < 0)
      fail("the server's HTTP/2 is invalid");
  }

  void begin(const char* path, open_call c) {
    const auto header = [](std::string_view name, std::string_view value) {
      const auto bytes = [](std::string_view s) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(s.data()));
      };
      return nghttp2_nv{bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
    };
    const nghttp2_nv headers[] = {header(":method", "POST"), header(":scheme", tls_ ? "https" : "http"),
                                  header(":path", path),     header(":authority", "bench"),
                                  header("te", "trailers"),  header("content-type", "application/grpc")};
    const nghttp2_data_provider body{.source = {}, .read_callback = read_request};
    calls_[nghttp2_submit_request(session_, nullptr, headers, std::size(headers), &body, nullptr)] = std::move(c);
  }

  static std::string_view text_of(const std::uint8_t* bytes, std::size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
  }
  static open_call& call_of(void* self, std::int32_t id) { return static_cast<grpc_connection*>(self)->calls_.at(id); }

  static ssize_t read_request(nghttp2_session*, std::int32_t id, std::uint8_t* into, std::size_t room,
                              std::uint32_t* flags, nghttp2_data_source*, void* self) {
    open_call& c = call_of(self, id);
    if (c.unsent.empty() && c.is_stream) return NGHTTP2_ERR_DEFERRED;
    const std::size_t copied = c.unsent.copy(reinterpret_cast<char*>(into), room);
    c.unsent.erase(0, copied);
    if (c.unsent.empty() && !c.is_stream) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(copied);
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name_bytes,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size, std::uint8_t,
                       void* self) {
    const std::string_view name = text_of(name_bytes, name_size);
    if (name == "grpc-status") call_of(self, frame->hd.stream_id).status = text_of(value, value_size);
    if (name == "grpc-message") call_of(self, frame->hd.stream_id).status_message = text_of(value, value_size);
    return 0;
  }

  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* bytes, std::size_t size,
                     void* self) {
    open_call& c = call_of(self, id);
    std::string_view rest = c.input += text_of(bytes, size);
    while (rest.size() >= prefix_bytes && rest.size() - prefix_bytes >= u32_at(rest, 1)) {
      c.receive(rest.substr(prefix_bytes, u32_at(rest, 1)));
      rest.remove_prefix(prefix_bytes + u32_at(rest, 1));
    }
    c.input.erase(0, c.input.size() - rest.size());
    return 0;
  }

  static int on_close(nghttp2_session*, std::int32_t id, std::uint32_t, void* self) {
    const open_call& c = call_of(self, id);
    if (c.status != "0") {
      const std::string why = "a call failed with gRPC status '" + c.status + "': " + c.status_message;
      if (!c.on_failure) fail(why);
      c.on_failure(why);
    }
    static_cast<grpc_connection*>(self)->calls_.erase(id);
    return 0;
  }

  const int socket_;
  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, open_call> calls_;
  std::optional<tls_session> tls_;
  std::string unencrypted_;
  std::string output_;
  std::vector<char> buffer_ = std::vector<char>(std::size_t{256} << 10);
};

} // namespace quorumd::peers
