#pragma once

#include "daemon/api/auth/invitations.hpp"
#include "daemon/api/native/direct_replies.hpp"
#include "daemon/api/session/service.hpp"
#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstddef>
#include <cstdint>

namespace quorumd::api {

/// Translates requests of quorumd's own protocol for cluster_admin, and its answers into replies. Belongs to the
/// connection's loop.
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

  void take(const request_head& h, const client::status_request& r);
  void take(const request_head& h, const client::members_request& r);
  void take(const request_head& h, const client::member_change& r);
  void take(const request_head& h, const client::leader_transfer& r);
  void take(const request_head& h, const client::join_request& r);
  void take(const request_head& h, const client::invitation_request& r);
  void take(const request_head& h, const client::snapshot_request& r);
  void take(const request_head& h, const client::log_request& r);
  void take(const request_head& h, const client::watchers_request& r);
  void take(const request_head& h, const client::links_request& r);
  void take(const request_head& h, const client::clients_request& r);
  void take(const request_head& h, const client::site_report& r);
  void take(const request_head& h, const client::charter_request& r);
  void take(const request_head& h, const client::member_question& r);
  void take(const request_head& h, const client::keyspace_request& r);
  /// The client is a link of a version before 0.7.0.
  void meet_old_link(const node::credentials_ref& by);

 private:
  /// The answer has a row of `row_bytes` for each member.
  template <class Ask>
  void ask_for_rows(const request_head& h, kv::action right, std::size_t row_bytes, Ask ask);

  /// A user of the admin socket cannot ask the leader instead: its port may want a certificate or a user.
  [[nodiscard]] node::at_follower as_follower() const {
    return service_.options().admin ? node::at_follower::forward : node::at_follower::refuse;
  }

  service& service_;
  direct_replies& replies_;
  invitations& invited_;
  const client_survey& survey_;
  coro::time_point ignores_old_link_until_;
};

} // namespace quorumd::api
