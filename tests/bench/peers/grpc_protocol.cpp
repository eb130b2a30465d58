// KV.Put directly on nghttp2. A client with the gRPC library would take much CPU from the servers.
#include "tests/bench/peers/big_endian.hpp"
#include "tests/bench/peers/posix.hpp"
#include "tests/bench/peers/protocol.hpp"

#include <nghttp2/nghttp2.h>

#include <unordered_map>

namespace quorumd::peers {
namespace {

// Protobuf's tags for fields 1 and 2 with a length.
constexpr char first_field = 0x0a;
constexpr char second_field = 0x12;
// gRPC sends a flag for compression and a length before each message.
constexpr std::size_t grpc_prefix_bytes = 5;

void append_field(std::string& out, char tag, std::string_view bytes) {
  out += tag;
  std::size_t length = bytes.size();
  for (; length >= 0x80; length >>= 7) out += static_cast<char>(length | 0x80);
  out += static_cast<char>(length);
  out += bytes;
}

std::string_view text_of(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

nghttp2_nv constant_header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view s) { return reinterpret_cast<std::uint8_t*>(const_cast<char*>(s.data())); };
  return {bytes(name), bytes(value), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

class grpc_protocol final : public protocol {
 public:
  grpc_protocol() {
    nghttp2_session_callbacks* callbacks = nullptr;
    check(nghttp2_session_callbacks_new(&callbacks));
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    check(nghttp2_session_client_new(&session_, callbacks, this));
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry no_push{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
    check(nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &no_push, 1));
    check(nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, 1 << 30));
  }
  ~grpc_protocol() override { nghttp2_session_del(session_); }
  grpc_protocol(const grpc_protocol&) = delete;
  grpc_protocol& operator=(const grpc_protocol&) = delete;

  void put(std::uint32_t client, std::string_view key, std::string_view value) override {
    static const nghttp2_nv headers[] = {constant_header(":method", "POST"),
                                         constant_header(":scheme", "http"),
                                         constant_header(":path", "/etcdserverpb.KV/Put"),
                                         constant_header(":authority", "bench"),
                                         constant_header("te", "trailers"),
                                         constant_header("content-type", "application/grpc")};
    message_.clear();
    append_field(message_, first_field, key);
    append_field(message_, second_field, value);

    call& c = calls_[client];
    c.client = client;
    c.request.assign(1, '\0');
    append_frame(c.request, message_);
    c.unsent = c.request;
    c.response.clear();
    c.status.clear();
    const nghttp2_data_provider body{.source = {.ptr = &c}, .read_callback = read_request};
    check(nghttp2_submit_request(session_, nullptr, headers, std::size(headers), &body, &c));
  }

  std::string& output() override {
    const std::uint8_t* bytes = nullptr;
    while (const std::size_t size = check(nghttp2_session_mem_send(session_, &bytes))) output_ += text_of(bytes, size);
    return output_;
  }

  std::size_t parse(std::string_view input, std::vector<std::uint32_t>& done) override {
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(input.data());
    const std::size_t consumed = check(nghttp2_session_mem_recv(session_, bytes, input.size()));
    done.insert(done.end(), succeeded_.begin(), succeeded_.end());
    succeeded_.clear();
    return consumed;
  }

 private:
  struct call {
    std::uint32_t client = 0;
    std::string request;
    std::string_view unsent; ///< the end of `request`
    std::string response;
    std::string status;
    std::string status_message;
  };

  static std::size_t check(ssize_t result) {
    if (result < 0) fail(std::string("HTTP/2 failed: ") + nghttp2_strerror(static_cast<int>(result)));
    return static_cast<std::size_t>(result);
  }

  static call& call_of(nghttp2_session* session, std::int32_t stream) {
    void* found = nghttp2_session_get_stream_user_data(session, stream);
    if (found == nullptr) fail("the server replied on an unknown stream");
    return *static_cast<call*>(found);
  }

  static ssize_t read_request(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t room,
                              std::uint32_t* flags, nghttp2_data_source* source, void*) {
    std::string_view& unsent = static_cast<call*>(source->ptr)->unsent;
    const std::size_t copied = unsent.copy(reinterpret_cast<char*>(into), room);
    unsent.remove_prefix(copied);
    if (unsent.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(copied);
  }

  static int on_header(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name_bytes,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size, std::uint8_t, void*) {
    const std::string_view name = text_of(name_bytes, name_size);
    if (name == "grpc-status") call_of(session, frame->hd.stream_id).status = text_of(value, value_size);
    if (name == "grpc-message") call_of(session, frame->hd.stream_id).status_message = text_of(value, value_size);
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t, std::int32_t stream, const std::uint8_t* bytes,
                     std::size_t size, void*) {
    call_of(session, stream).response += text_of(bytes, size);
    return 0;
  }

  static int on_close(nghttp2_session* session, std::int32_t stream, std::uint32_t error, void* self) {
    if (error != NGHTTP2_NO_ERROR) fail(std::string("a put was reset with ") + nghttp2_http2_strerror(error));
    const call& c = call_of(session, stream);
    if (c.status != "0") fail("a put failed with gRPC status '" + c.status + "': " + c.status_message);
    const bool has_header = c.response.size() > grpc_prefix_bytes && c.response[grpc_prefix_bytes] == first_field;
    if (!has_header || u32_at(c.response, 1) != c.response.size() - grpc_prefix_bytes)
      fail("the reply to a put is not one PutResponse");
    static_cast<grpc_protocol*>(self)->succeeded_.push_back(c.client);
    return 0;
  }

  nghttp2_session* session_ = nullptr;
  std::unordered_map<std::uint32_t, call> calls_; ///< by client; the next put reuses the buffers
  std::vector<std::uint32_t> succeeded_;
  std::string message_;
  std::string output_;
};

} // namespace

std::unique_ptr<protocol> make_grpc_protocol() {
  return std::make_unique<grpc_protocol>();
}

} // namespace quorumd::peers
