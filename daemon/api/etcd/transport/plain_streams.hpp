#pragma once

#include "daemon/api/http/http_response.hpp"
#include "daemon/api/http/http_router.hpp"
#include "daemon/api/session/service.hpp"
#include "wire/http2/multiplexer.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

namespace quorumd::api::etcd {

/// Gives the stream the head of a response, unless it has one. See headers_of() for `cors_origin`.
void begin_response(http2::multiplexer& http2, std::int32_t id, const http_response& r, std::string_view cors_origin,
                    std::optional<std::size_t> length = std::nullopt);

/// Carries the plain requests of an HTTP/2 connection to its routes, and their responses back. Complete requests wait
/// here while the client has no budget for answers. Belongs to the connection's loop.
class plain_streams final : private http_responder {
 public:
  /// `flush` is called after each response.
  plain_streams(service& s, http2::multiplexer& http2, const http_router::helpers& helpers,
                std::function<void()> flush);

  [[nodiscard]] http_router& routes() { return routes_; }

  /// Takes the stream, whose headers are complete. Resets it if the connection has too many plain requests.
  void begin(std::int32_t id, const routed_request& asked, bool shares_body);
  // These three ignore other streams.
  void data(std::int32_t id, std::size_t bytes);
  void whole(std::int32_t id);
  void closed(std::int32_t id);

  /// Serves complete requests while the budget allows it. The caller must submit the service's requests afterwards.
  void serve_waiting();
  /// The reader has ended. Refuses the requests that wait, and ends those that last.
  void stop();
  /// Adds the streams whose request is still incomplete after so long.
  void add_late(std::vector<std::int32_t>& to, coro::time_point now, coro::duration timeout) const;

 private:
  struct stream {
    routed_request asked;
    bool shares_body = false;
    coro::time_point since;
    std::size_t body_bytes = 0;
    bool whole = false; ///< the request is complete, or was answered early
  };

  // http_responder
  void respond(std::int32_t id, const http_response& r) override;
  [[nodiscard]] bool is_awaited(std::int32_t id) const override { return streams_.contains(id); }
  void will_last(std::int32_t id) override {
    if (stopped_) routes_.cancel(id);
  }

  service& service_;
  http2::multiplexer& http2_;
  const std::function<void()> flush_;
  http_router routes_;
  std::map<std::int32_t, stream> streams_;
  std::set<std::int32_t> waiting_;
  std::size_t held_bytes_ = 0; ///< by streams_
  bool stopped_ = false;
};

} // namespace quorumd::api::etcd
