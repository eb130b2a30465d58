#pragma once

#include "daemon/api/native/admin_requests.hpp"
#include "daemon/api/native/diagnostic_requests.hpp"
#include "daemon/api/native/direct_replies.hpp"
#include "daemon/api/native/watch_requests.hpp"
#include "daemon/api/service.hpp"
#include "daemon/client/protocol.hpp"

#include <cstdint>
#include <string>

namespace quorumd::api {

/// Knows a session's caller from its hello, and passes each request to the class that carries it out. Belongs to the
/// connection's loop.
class request_router {
 public:
  struct parts {
    api::service& service;
    direct_replies& replies;
    admin_requests& admin;
    diagnostic_requests& diagnostics;
    watch_requests& watches;
  };
  explicit request_router(const parts& p)
      : parts_(p)
      , by_(p.service.options().own) {}

  void take(const client::client_request& r);

 private:
  void greet(std::uint64_t id, const client::client_hello& h);

  const parts parts_;
  std::string token_;        ///< from the last hello that had one
  node::credentials_ref by_; ///< the caller
};

} // namespace quorumd::api
