#pragma once

#include "daemon/api/session/group_reply.hpp"
#include "daemon/api/session/service.hpp"
#include "daemon/node/keyspace/keyspace.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::api {

/// Carries out one caller's requests about this member and its cluster, for every protocol. The protocols only
/// translate requests and answers. service::call() has checked the caller's right. Belongs to the group's loop.
class cluster_admin {
 public:
  /// An alarm lasts as long as its cause.
  struct alarm {
    enum class cause : std::uint8_t { no_space, corrupt };
    node_id member;
    cause why;
  };
  struct state_hashes {
    std::uint64_t content = 0; ///< see kv::store::content_hash()
    std::uint64_t keys = 0;    ///< see kv::store::keys_hash()
    revision current;
    revision compacted;
  };
  using at_follower = node::at_follower;

  cluster_admin(node::keyspace& space, node::credentials_ref by)
      : keyspace_(space)
      , services_(space.cluster().administration())
      , by_(std::move(by)) {
    space.assert_here();
  }

  /// The newest configuration, which may be uncommitted.
  [[nodiscard]] client::members_reply members() const;
  [[nodiscard]] client::members_reply applied_members() const;
  /// Nothing: the newest configuration has no member with this id.
  [[nodiscard]] std::optional<client::member_row> member(node_id id) const;
  void change_members(const client::member_change& c, at_follower how, coro::time_point deadline,
                      node::member_receiver done) const;
  void join(const client::join_request& r, coro::time_point deadline, node::member_receiver done) const;

  [[nodiscard]] bool is_leader() const;
  /// The leader's client address. Empty if this member leads, or the address is unknown.
  [[nodiscard]] std::string_view leader_address() const;
  void transfer_leadership(const client::leader_transfer& t, at_follower how, coro::time_point deadline,
                           node::member_receiver done) const;
  void ask_charter(const client::charter_request& r, coro::time_point deadline, node::charter_receiver done) const;
  /// service::is_good() has passed the command. A large answer is dropped if `reply` has no room for it.
  void ask_receipt(const client::receipt_request& r, coro::time_point deadline, const group_reply& reply,
                   node::receipt_receiver done) const;
  void ask_keyspaces(const client::keyspace_request& r, coro::time_point deadline, node::keyspaces_receiver done) const;
  void ask_member(const client::member_question& q, coro::time_point deadline, node::relayed_receiver done) const;

  /// A status has hashes only if the caller may see them.
  [[nodiscard]] client::status_row own_status() const;
  void collect_status(node::status_receiver done) const;
  /// This member's lack of space comes first, then the corrupt members by id.
  [[nodiscard]] std::vector<alarm> alarms() const;
  /// Nothing: this member is a witness. The keys are hashed at the readable revision that is nearest to `at`.
  [[nodiscard]] std::optional<state_hashes> hashes(std::optional<revision> at = {}) const;
  /// While this holds, only the hashes of the current revision are right.
  [[nodiscard]] bool is_loading() const;

  /// Nothing: this member cannot judge the caller.
  [[nodiscard]] std::optional<client_survey::scope> visible_clients() const;
  /// Removes the prefixes that the caller may not read.
  void hide_prefixes(client::clients_reply& r) const;
  void audit_closing(const client::clients_request& r, const client::clients_reply& found) const;

  /// Opens a snapshot, which the audit log records, or reads a piece of an open one.
  void read_snapshot(const client::snapshot_request& r, node::snapshot_format f, node::snapshot_receiver done) const;
  void read_log(const client::log_request& r, cluster_id cluster, node::log_receiver done) const;

 private:
  void read_dated_log(const client::log_request& r, cluster_id cluster, node::log_receiver done) const;
  [[nodiscard]] bool may_inspect(const client::status_row& row) const;
  [[nodiscard]] bool may_see_tenants() const;
  void add_assessment(std::vector<client::status_row>& rows) const;
  void hide_conditions(client::status_row& row) const;
  void hide_hashes(client::status_row& row) const;
  void hide_tenants(client::status_row& row) const;

  node::keyspace& keyspace_;
  node::admin_services services_;
  node::credentials_ref by_;
};

/// Calls `ask(cluster_admin, group_reply)` on the group's loop, if the caller has the right. For the other arguments
/// see service::call(). Call it on the connection's loop.
template <class Ask>
void ask_admin(service& s, std::uint64_t id, std::size_t held, bool urgent, const service::access& a, Ask ask) {
  s.call(id, 0, held, urgent, a,
         [out = &s.outbox(), by = a.by, ask = std::move(ask)](node::keyspace& space, const node::reply_to& to) {
           ask(cluster_admin(space, by), group_reply(*out, space, to));
         });
}

} // namespace quorumd::api
