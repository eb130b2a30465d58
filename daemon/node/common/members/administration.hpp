#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/requests/credentials.hpp"

#include <cstdint>

namespace quorumd::node {

struct reply_to;

/// A follower passes a request on to the leader, or refuses it and names the leader.
enum class at_follower : std::uint8_t { forward, refuse };

/// Changes the members and the leader of a Raft cluster.
class member_service {
 public:
  virtual ~member_service() = default;

  /// Answers a node with an empty data directory that wants to join, as a learner.
  [[nodiscard]] virtual member_answer join(const client::join_request& r) const = 0;
  /// The same, but a follower asks the leader, because the newcomer may not reach the address that the leader
  /// advertises.
  virtual void join_at_leader(const client::join_request& r, coro::time_point deadline, member_receiver done) = 0;
  /// The leader checks the caller's right.
  virtual void change(const client::member_change& c, at_follower how, const credentials_ref& by,
                      coro::time_point deadline, member_receiver done) = 0;
  /// Hands the leadership over for a caller who has the right.
  virtual void transfer_leadership(const client::leader_transfer& t, at_follower how, const credentials_ref& by,
                                   coro::time_point deadline, member_receiver done) = 0;
  /// Asks another member for a caller who has the right.
  virtual void ask_member(const client::member_question& q, coro::time_point deadline, relayed_receiver done) = 0;
};

/// Reaches the keyspaces of all groups, for a caller who has the right.
class keyspace_service {
 public:
  virtual ~keyspace_service() = default;

  /// Lists or changes the keyspaces.
  virtual void ask(const client::keyspace_request& r, const credentials_ref& by, coro::time_point deadline,
                   keyspaces_receiver done) = 0;
  /// Answers with a piece of the snapshot of the group that the request names.
  virtual void copy_group(const client::snapshot_request& r, snapshot_receiver done) = 0;
  /// Answers with entries of that group, once this member has everything that was acknowledged before.
  virtual void ship_log(const client::log_request& r, log_receiver done) = 0;
};

/// Changes the members of a HotStuff cluster, and collects their signatures.
class charter_service {
 public:
  virtual ~charter_service() = default;

  /// Tells the charter in force, after an approval if the request has one.
  virtual void ask_charter(const client::charter_request& r, const credentials_ref& by, coro::time_point deadline,
                           charter_receiver done) = 0;
  /// The command is valid. `asker` only tells who asks, and whether it still waits.
  virtual void ask_receipt(const client::receipt_request& r, const reply_to& asker, coro::time_point deadline,
                           receipt_receiver done) = 0;
};

/// The services that the clients of a keyspace may ask; the others are null. `default` has the first two with Raft,
/// and the last with HotStuff. A tenant has none. They belong to the keyspace's loop.
struct admin_services {
  member_service* members = nullptr;
  keyspace_service* keyspaces = nullptr;
  charter_service* charter = nullptr;
};

inline constexpr const char* members_by_charter =
    "a HotStuff cluster does not offer changes of members: a quorum approves a new charter, see 'quorumd help charter'";

} // namespace quorumd::node
