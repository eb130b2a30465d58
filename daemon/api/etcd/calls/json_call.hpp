#pragma once

#include "daemon/api/etcd/calls/carrier.hpp"
#include "daemon/api/etcd/encoding/json_codec.hpp"
#include "daemon/api/http/http_request.hpp"
#include "daemon/api/session/service.hpp"

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api::etcd {

class json_call;

/// An error, in JSON.
struct json_failure {
  unsigned status = 0;   ///< for HTTP
  std::string body;      ///< the error as a whole answer
  std::string last_line; ///< the error as the end of an answer that has begun
};

/// Frames the texts of calls in JSON: as an HTTP/2 stream, a body or chunks of HTTP/1.1, or a WebSocket.
class json_framing {
 public:
  /// The call takes no more text.
  virtual void request_complete(const json_call&) {}
  /// `is_piece`: the text is a part of the answer's only object.
  virtual void send_text(const json_call& c, std::string_view text, bool is_piece) = 0;
  virtual void end_text(const json_call& c, const std::optional<json_failure>& error) = 0;
  /// The call ends in the middle of an object, which no error can follow.
  virtual void abort_text(const json_call& c, std::string_view why) = 0;

 protected:
  ~json_framing() = default;
};

/// Everything that makes a call in JSON differ from one in gRPC, for every version of HTTP. It translates the request
/// and the answer, bounds the text that is not parsed yet, and counts sent text as the messages that it was made from.
/// So the services and their flow control see only gRPC's messages. Belongs to the connection's loop.
class json_call final : public message_sink {
 public:
  struct options {
    std::int32_t id = 0;
    method what = method::none;
    std::string cors_origin{}; ///< see headers_of()
    bool has_no_end = false;   ///< as on a WebSocket: a call with one message is complete with its first object
  };
  struct parsed {
    std::string messages{}; ///< with their prefixes
    bool is_complete = false;
  };

  json_call(service& s, json_framing& to, options o)
      : service_(s)
      , to_(to)
      , options_(std::move(o))
      , codec_(options_.what) {}

  /// The size of the largest object. JSON is longer than protobuf.
  [[nodiscard]] static std::size_t text_bytes_max(const session_options& o);

  [[nodiscard]] std::int32_t id() const { return options_.id; }
  [[nodiscard]] bool streams() const { return is_server_streaming(options_.what); }
  [[nodiscard]] const std::string& cors_origin() const { return options_.cors_origin; }
  /// Whether an object of the request has begun, and is incomplete.
  [[nodiscard]] bool is_within_object() const { return bool(unparsed_); }
  [[nodiscard]] coro::time_point last_text_at() const { return last_text_at_; }

  /// Takes text of the request. A status means that the call must end with it.
  [[nodiscard]] std::optional<grpc_status> parse(std::span<const std::byte> text, bool is_last, parsed& into);
  /// The socket took so many bytes of text. Returns the size of the messages that this completes.
  [[nodiscard]] std::size_t sent(std::size_t text_bytes);

  void send(std::int32_t id, std::span<const std::byte> message) override;
  void send_piece(std::int32_t id, std::span<const std::byte> piece) override;
  void end(std::int32_t id, const grpc_status& s) override;
  void cut_off(std::int32_t id, const grpc_status& s) override;

 private:
  struct unsent_message {
    std::size_t text_end; ///< counted from the beginning of the answer
    std::size_t bytes;
  };

  void send_text(std::string_view text, std::size_t message_bytes, bool is_piece);

  service& service_;
  json_framing& to_;
  const options options_;
  json_codec codec_;
  reservation unparsed_;
  coro::time_point last_text_at_;
  std::size_t made_text_bytes_ = 0;
  std::size_t sent_text_bytes_ = 0;
  std::deque<unsent_message> unsent_;
};

/// The paths that the emulated version of etcd has.
class known_paths final : public etcd_paths {
 public:
  explicit known_paths(emulated_etcd as)
      : as_(std::move(as)) {}

  [[nodiscard]] bool has_call(std::string_view path) const override;
  [[nodiscard]] std::optional<refusal> refusal_of(std::string_view path) const override;
  [[nodiscard]] std::string_view grpc_type_of(std::string_view grpc_path) const override;

 private:
  const emulated_etcd as_;
};

} // namespace quorumd::api::etcd
