#pragma once

#include "daemon/api/session/diagnostics.hpp"
#include "daemon/api/session/request_trace.hpp"
#include "daemon/api/session/session_context.hpp"

namespace quorumd::api {

/// Looks at the answered requests of one connection. It finds their user, and reports slow requests and large
/// deletions. Belongs to the group's loop, because only the store knows a token's user.
class request_log {
 public:
  explicit request_log(const session_context& s)
      : session_(s) {}

  /// Call it before answered().
  void wrote(const node::reply_to& to, const kv::reply& r);
  void answered(const node::reply_to& to, std::size_t reply_bytes, bool failed);
  /// The answers leave now. Returns their traces.
  [[nodiscard]] trace_list flush(coro::time_point now);

 private:
  void identify(const node::credentials_ref& by);
  [[nodiscard]] request_report report_of(request_trace& t, coro::time_point now);

  const session_context& session_;
  trace_list answered_;
  request_trace* oldest_ = nullptr; ///< only requests that can be slow count
  node::credentials_ref identified_;
  coro::time_point silent_until_;
};

} // namespace quorumd::api
