#pragma once

#include "coro/loop.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/members/process_reports.hpp"
#include "daemon/node/control/leaders/leader_gathering.hpp"
#include "daemon/node/control/members/member_admin.hpp"
#include "daemon/node/control/members/member_relay.hpp"
#include "daemon/node/keyspace/keyspace.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/peer_sender.hpp"

namespace quorumd::node {

/// Takes the operators' requests about members to the member that can answer them. It checks the caller there, and
/// reports to the audit log. Belongs to the first group's loop.
class member_requests final : public member_service {
 public:
  /// `operators` has the users that may administer the cluster.
  member_requests(coro::loop& loop, const raft::soft_state& soft, const peer_map& peers, wire::peer_sender& transport,
                  const process_reports& reports, const applier& state, member_admin& admin, member_relay& relay,
                  leader_gathering& gathering, keyspace& operators)
      : loop_(loop)
      , soft_(soft)
      , peers_(peers)
      , transport_(transport)
      , reports_(reports)
      , state_(state)
      , admin_(admin)
      , relay_(relay)
      , gathering_(gathering)
      , operators_(operators) {}

  /// Another member passes a request on to this one.
  void take(node_id from, const wire::relay_request& m);

 private:
  [[nodiscard]] member_answer join(const client::join_request& r) const override { return admin_.join(r); }
  void join_at_leader(const client::join_request& r, coro::time_point deadline, member_receiver done) override;
  void change(const client::member_change& c, at_follower how, const credentials_ref& by, coro::time_point deadline,
              member_receiver done) override;
  void transfer_leadership(const client::leader_transfer& t, at_follower how, const credentials_ref& by,
                           coro::time_point deadline, member_receiver done) override;
  void ask_member(const client::member_question& q, coro::time_point deadline, relayed_receiver done) override;

  [[nodiscard]] bool reaches(node_id member) const;
  /// The leader that this member passes a request on to; 0: it answers itself.
  [[nodiscard]] node_id relaying_leader(at_follower how) const;
  void change_here(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                   member_receiver done);
  void transfer_here(const client::leader_transfer& t, coro::time_point deadline, member_receiver done);
  [[nodiscard]] member_receiver with_audit(const credentials_ref& by, audit_record r, member_receiver done);

  coro::loop& loop_;
  const raft::soft_state& soft_;
  const peer_map& peers_;
  wire::peer_sender& transport_;
  const process_reports& reports_;
  const applier& state_;
  member_admin& admin_;
  member_relay& relay_;
  leader_gathering& gathering_;
  keyspace& operators_;
};

} // namespace quorumd::node
