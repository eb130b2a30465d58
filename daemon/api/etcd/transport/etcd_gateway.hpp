#pragma once

#include "coro/task.hpp"
#include "daemon/api/http/http_routes.hpp"
#include "daemon/api/session/service.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::api {

/// etcd's API in JSON, for one HTTP/1.1 connection. The gateway knows the calls and their messages. The connection
/// knows how their texts travel. One call at a time is open.
///
/// Belongs to the connection's loop.
class etcd_gateway {
 public:
  /// The path and the headers of the request that begins a call.
  struct request_head {
    std::string_view path;
    std::string_view timeout;                       ///< Grpc-Timeout
    std::optional<std::string_view> metadata_token; ///< Grpc-Metadata-Token
    std::optional<std::string_view> authorization;
    bool needs_leader = false;
    bool has_no_end = false; ///< as on a WebSocket: a call with one message is complete with its first object
  };
  struct call_traits {
    std::int32_t id = 0;
    bool streams = false; ///< the answer has many messages
    bool lasts = false;   ///< the call may take long
  };
  /// An error, in JSON.
  struct failure {
    unsigned status = 0;   ///< for HTTP
    std::string body;      ///< the error as a whole answer
    std::string last_line; ///< the error as the end of an answer that has begun
  };

  /// Takes the events of one call. end() or cut_off() is the last one. Each `message_bytes` returns to sent().
  class call_sink {
   public:
    /// The call takes no more text.
    virtual void request_complete() = 0;
    virtual void send_message(std::string_view json, std::size_t message_bytes) = 0;
    /// A piece of the answer's only message.
    virtual void send_piece(std::string_view json, std::size_t message_bytes) = 0;
    virtual void end(const std::optional<failure>& error) = 0;
    /// The call ends in the middle of a message.
    virtual void cut_off() = 0;

   protected:
    ~call_sink() = default;
  };

  /// The connection.
  class host {
   public:
    /// Runs a task. The connection lives until the task has ended.
    virtual void spawn(coro::task<void> t) = 0;

   protected:
    ~host() = default;
  };
  using factory = std::function<std::unique_ptr<etcd_gateway>(service&, host&, http_routes&)>;

  virtual ~etcd_gateway() = default;

  /// The size of the largest request.
  [[nodiscard]] virtual std::size_t text_bytes_max() const = 0;

  // --- the open call ---
  /// The path must name a call.
  [[nodiscard]] virtual call_traits begin(const request_head& head, call_sink& sink) = 0;
  /// Takes text of the request. The call may end before this function returns.
  virtual void take_text(std::string_view text, bool last) = 0;
  /// Whether an incomplete request must continue. A stream of requests or a WebSocket may pause between two objects.
  [[nodiscard]] virtual bool awaits_text() const = 0;
  /// Ends the call with an error, because its request is malformed.
  virtual void reject(std::string_view why) = 0;
  /// The client gave up the call, if one is open. The sink gets no further event.
  virtual void cancel() = 0;
  /// The socket took the text of so many bytes of messages. 0: it took only a part of a message.
  virtual void sent(std::int32_t id, std::size_t message_bytes) = 0;

  // --- the events of `connection` ---
  /// Passes the replies that arrived to the sink and the routes. Call close_ended() after it.
  virtual answered take_replies() = 0;
  /// Frees the resources of a call that has ended.
  virtual void close_ended() = 0;
  /// Continues a call that waited for room.
  virtual void resume() = 0;
  virtual void look_after(coro::time_point now) = 0;
  /// The node stops.
  virtual void stop() = 0;
  virtual void reading_ended() = 0;
  virtual void drop_replies() = 0;
  /// Whether no call waits for room or for its next page.
  [[nodiscard]] virtual bool settled() const = 0;
};

} // namespace quorumd::api
