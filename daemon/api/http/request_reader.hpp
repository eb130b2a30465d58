#pragma once

#include "coro/loop.hpp"
#include "daemon/api/http/http_text.hpp"
#include "daemon/api/shared_memory.hpp"
#include "wire/byte_buffer.hpp"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::api {

using http_request = boost::beast::http::request<boost::beast::http::string_body>;

/// The views refer to the request.
[[nodiscard]] request_target target_of(const http_request& request);
/// The value of the first header with that name.
[[nodiscard]] std::optional<std::string_view> header_of(const http_request& request, std::string_view name);

/// Holds the bytes that an HTTP/1.1 client sent, and parses one request at a time from them. It does no I/O.
class request_reader {
 public:
  struct malformed {
    unsigned status;
    std::string why;
  };
  struct progress {
    std::optional<malformed> error;
    bool head_arrived = false; ///< this step completed the head
    bool needs_input = false;  ///< another step is useless without more bytes
  };

  request_reader(coro::loop& loop, std::size_t body_bytes_max);

  /// The bytes that are not parsed yet.
  [[nodiscard]] wire::byte_buffer& input() { return input_; }
  /// Parses input, at most to the end of the request.
  [[nodiscard]] progress parse();
  /// Returns the request, which must be complete, and expects the next one.
  http_request release();

  [[nodiscard]] bool has_begun() const { return begun_; }
  [[nodiscard]] bool has_head() const { return has_head_; }
  [[nodiscard]] bool is_complete() const { return parser_->is_done(); }
  [[nodiscard]] bool keeps_alive() const { return parser_->keep_alive(); }
  /// The parsed part of the request. The caller may remove bytes from the body.
  [[nodiscard]] http_request& request() { return parser_->get(); }
  /// Applies only to this request.
  void lift_body_limit() { parser_->body_limit(boost::none); }

  /// The start of the time in which the client must complete its request.
  [[nodiscard]] coro::time_point waiting_since() const { return since_; }
  void restart_timeout() { since_ = loop_.now(); }

 private:
  void expect_request();

  coro::loop& loop_;
  const std::size_t body_bytes_max_;
  std::optional<boost::beast::http::request_parser<boost::beast::http::string_body>> parser_;
  wire::byte_buffer input_{idle_buffer_bytes};
  coro::time_point since_;
  bool begun_ = false;
  bool has_head_ = false;
};

} // namespace quorumd::api
