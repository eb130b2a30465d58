#pragma once

#include "coro/event.hpp"
#include "daemon/api/service.hpp"
#include "wire/byte_buffer.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api {

/// The current request of an HTTP/1.1 connection and its response. It writes the response, and knows whether the
/// response is pending and whether the connection stays open after it. Belongs to the connection's loop.
class http_exchange {
 public:
  /// The connection.
  class transport {
   public:
    /// The output has grown.
    virtual void flush() = 0;
    /// Reads no more requests. The output is still written.
    virtual void end_input() = 0;
    /// Reads and writes nothing more.
    virtual void abort() = 0;
    [[nodiscard]] virtual bool is_aborted() const = 0;

   protected:
    ~transport() = default;
  };

  http_exchange(service& s, wire::byte_buffer& output, transport& t)
      : service_(s)
      , output_(output)
      , transport_(t)
      , may_read_(s.loop()) {}

  // --- the form of the response ---
  void set_head_only(bool head_only) { head_only_ = head_only; }
  [[nodiscard]] bool is_head_only() const { return head_only_; }
  /// Whole header lines for pages of other origins.
  void set_cors_lines(std::string lines) { cors_lines_ = std::move(lines); }
  /// The connection serves no further request.
  void close_afterwards() { keep_alive_ = false; }
  [[nodiscard]] bool keeps_alive() const { return keep_alive_; }

  // --- a response that comes later ---
  /// The connection takes no further request until finish().
  void defer() { pending_ = true; }
  void finish();
  /// As defer(), for a request that the group does not answer. It takes one of the service's places until
  /// leave_place(). False: the service has refused the request.
  [[nodiscard]] bool take_place();
  /// Includes finish().
  void leave_place();
  [[nodiscard]] bool is_pending() const { return pending_; }
  /// The reader waits for this event. finish() sets it.
  [[nodiscard]] coro::event& may_read() { return may_read_; }

  // --- writing ---
  /// Sends a whole response. `more` has whole header lines.
  void respond(unsigned status, std::string_view type, std::string_view body, std::string_view more = {});
  /// Appends the head of a response of unknown length to output().
  void begin_response(std::string_view type, bool chunked);
  /// Call connection().flush() after appending.
  [[nodiscard]] wire::byte_buffer& output() { return output_; }
  [[nodiscard]] transport& connection() { return transport_; }

 private:
  service& service_;
  wire::byte_buffer& output_;
  transport& transport_;
  coro::event may_read_;
  std::string cors_lines_;
  bool head_only_ = false;
  bool keep_alive_ = true;
  bool pending_ = false;
};

} // namespace quorumd::api
