#pragma once

#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::http1 {

struct header {
  std::string_view name;
  std::string_view value;
};

/// The server's side of one HTTP/1.1 connection, without I/O. It parses one request at a time from input(), and appends
/// responses to the output. A response has the form that the last head asked for, also after next_request().
class server {
 public:
  struct malformed {
    unsigned status;
    std::string why;
  };
  struct progress {
    std::optional<malformed> error{}; ///< it takes one response, and ends the connection
    bool head_arrived = false;        ///< this step completed the head
    bool needs_input = false;         ///< another step is useless without more bytes
  };

  server(wire::byte_buffer& output, std::size_t body_bytes_max);
  ~server();

  /// The bytes that are not parsed yet.
  [[nodiscard]] wire::byte_buffer& input() { return input_; }
  /// Parses input, at most to the end of the request. The request must be incomplete.
  [[nodiscard]] progress parse();
  /// Drops the request, which ends all views of it.
  void next_request();
  [[nodiscard]] bool has_begun() const { return begun_; }
  [[nodiscard]] bool has_head() const { return has_head_; }
  [[nodiscard]] bool is_complete() const;

  // --- the request, once it has a head ---
  [[nodiscard]] std::string_view method() const;
  [[nodiscard]] std::string_view target() const;
  /// The value of the first header with that name.
  [[nodiscard]] std::optional<std::string_view> field(std::string_view name) const;
  [[nodiscard]] bool asks_for_websocket() const;
  [[nodiscard]] bool is_http_1_0() const { return is_1_0_; }
  /// The parsed part of the body. The caller may remove bytes from it.
  [[nodiscard]] std::string& body();
  /// Applies only to this request.
  void lift_body_limit();

  // --- the response ---
  /// The connection serves no further request.
  void close_afterwards() { keep_alive_ = false; }
  [[nodiscard]] bool keeps_alive() const { return keep_alive_; }
  /// Writes a status from 100 to 199.
  void inform(unsigned status, std::span<const header> more = {});
  void respond(unsigned status, std::string_view type, std::string_view content, std::span<const header> more = {});
  /// Begins a response of unknown length, with status 200. In HTTP/1.0, it ends with the connection.
  void begin_response(std::string_view type, std::span<const header> more);
  void add(std::string_view part);
  void end_response();

 private:
  struct parser;

  void write(std::string_view text) { output_.append(std::as_bytes(std::span(text))); }
  void write_head(unsigned status, std::span<const header> own, std::span<const header> more);

  wire::byte_buffer& output_;
  const std::size_t body_bytes_max_;
  std::unique_ptr<parser> parser_;
  wire::byte_buffer input_;
  bool begun_ = false;
  bool has_head_ = false;
  bool head_only_ = false;
  bool is_1_0_ = false;
  bool keep_alive_ = true;
};

} // namespace quorumd::http1
