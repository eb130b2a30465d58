#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/requests/credentials.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// The answer to a client that copies a snapshot. The views are valid until the receiver returns.
struct snapshot_answer {
  wire::request_errc error = wire::request_errc::none;
  std::string text; ///< why, and what to do
  client::snapshot_reply reply;
};
using snapshot_receiver = std::function<void(const snapshot_answer&)>;
/// A copy in etcd's format is made while the client asks. So its pieces come in order, whatever the offset, and are
/// empty while the total is 0.
enum class snapshot_format : std::uint8_t { own, etcd };

/// A follower passes a request on to the leader, or refuses it.
enum class at_follower : std::uint8_t { forward, refuse };

using status_receiver = std::function<void(const std::vector<client::status_row>&)>;

/// The cluster as clients see it, whatever orders the commands. Belongs to the group's loop.
class cluster_view {
 public:
  virtual ~cluster_view() = default;

  [[nodiscard]] virtual term current_term() const = 0;
  [[nodiscard]] virtual bool leads() const = 0;
  /// Where clients reach the leader; empty if it is this member, unknown, or has not said.
  [[nodiscard]] virtual std::string_view leader_address() const = 0;

  [[nodiscard]] virtual client::status_row own_status() const = 0;
  /// Asks every member. The receiver gets the rows, sorted by name.
  virtual void collect_status(status_receiver done) = 0;
  /// The members whose states are known to be corrupt, and why.
  [[nodiscard]] virtual const std::map<node_id, std::string>& corrupt_members() const = 0;
  /// The copies in this cluster, and the links of this member.
  [[nodiscard]] virtual client::links_reply links() const { return {}; }
  /// Whether this member's volume and the members' memory have room for puts.
  [[nodiscard]] virtual bool has_space() const = 0;

  /// The newest members that this one has heard of.
  [[nodiscard]] virtual client::members_reply members() const = 0;
  /// The members without a change that may yet be undone.
  [[nodiscard]] virtual client::members_reply applied_members() const = 0;
  /// Answers a node with an empty data directory that wants to join, as a learner.
  [[nodiscard]] virtual member_answer join(const client::join_request& r) const = 0;
  /// The same, but a follower asks the leader, because the newcomer may not reach the address that the leader
  /// advertises.
  virtual void join_at_leader(const client::join_request& r, coro::time_point deadline, member_receiver done) = 0;
  /// Changes the members, if this one leads and the caller may do it. Otherwise the answer names the leader.
  virtual void change_here(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                           member_receiver done) = 0;
  /// The same, but a member that does not lead asks the leader.
  virtual void change_members(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                              member_receiver done) = 0;
  /// Hands the leadership over for a caller who has the right.
  virtual void transfer_leadership(const client::leader_transfer& t, at_follower how, const credentials_ref& by,
                                   coro::time_point deadline, member_receiver done) = 0;
  /// Asks another member for a caller who has the right.
  virtual void ask_member(const client::member_question& q, coro::time_point deadline, relayed_receiver done) = 0;

  /// Tells the charter in force, after an approval if the request has one.
  virtual void ask_charter(const client::charter_request&, const credentials_ref& /*by*/, coro::time_point /*deadline*/,
                           charter_receiver done) {
    done({.error = wire::request_errc::refused,
          .text = "this cluster uses Raft, and has no charter. See 'quorumd member'"});
  }

  /// Lists or changes the keyspaces for a caller who has the right.
  virtual void ask_keyspaces(const client::keyspace_request&, const credentials_ref& /*by*/,
                             coro::time_point /*deadline*/, keyspaces_receiver done) {
    done({.error = wire::request_errc::refused, .text = "a HotStuff cluster has only one keyspace, 'default'"});
  }
  /// Answers soon with a piece of the newest snapshot. If one has to be taken first, the client asks again.
  virtual void copy_snapshot(const client::snapshot_request& r, snapshot_format f, snapshot_receiver done) = 0;
  /// The same for a keyspace other than `default`, in etcd's format.
  virtual void copy_keyspace(kv::keyspace_id, const client::snapshot_request&, snapshot_receiver done) {
    done({.error = wire::request_errc::refused, .text = "there is no such keyspace", .reply = {}});
  }
};

} // namespace quorumd::node
