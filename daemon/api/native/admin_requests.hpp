#pragma once

#include "daemon/api/auth/invitations.hpp"
#include "daemon/api/native/direct_replies.hpp"
#include "daemon/api/session/client_survey.hpp"
#include "daemon/api/session/service.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstdint>

namespace quorumd::api {

/// Serves the admin requests of quorumd's own protocol. All take the same way:
///
/// 1. On the connection's loop, `objection_to(request)` may refuse one, for example outside the admin socket.
/// 2. Its `rules()` (daemon/protocol/fields.hpp) give the memory that it takes and the right that it needs.
/// 3. On the group's loop, `serve(request)` answers it exactly once, now or later.
///
/// Both are overloads in admin_requests.cpp, and a request without serve() does not compile. Work that etcd's API needs
/// too belongs in cluster_admin. Belongs to the connection's loop.
class admin_requests {
 public:
  struct request_head {
    std::uint64_t id = 0;
    node::credentials_ref by;
    coro::time_point deadline;
  };

  admin_requests(service& s, direct_replies& replies, invitations& invited, const client_survey& survey)
      : service_(s)
      , replies_(replies)
      , invited_(invited)
      , survey_(survey) {}

  /// The body must be a client::admin_request.
  void take(const request_head& h, client::request_body body);

 private:
  template <client::admin_request Request>
  void pass_on(const request_head& h, Request r);

  service& service_;
  direct_replies& replies_;
  invitations& invited_;
  const client_survey& survey_;
};

} // namespace quorumd::api
