#pragma once

#include "daemon/node/common/members/cluster_view.hpp"
#include "daemon/node/group/member_memory.hpp"
#include "daemon/node/group/status_collector.hpp"
#include "daemon/node/raft/consistency.hpp"
#include "daemon/node/raft/log_driver.hpp"
#include "daemon/node/raft/members/incarnation_recorder.hpp"
#include "daemon/node/raft/members/leader_gathering.hpp"
#include "daemon/node/raft/members/member_admin.hpp"
#include "daemon/node/raft/members/member_relay.hpp"
#include "daemon/node/raft/members/member_tracker.hpp"
#include "daemon/node/raft/members/succession.hpp"
#include "daemon/node/raft/members/witness_rule.hpp"
#include "daemon/node/raft/raft_context.hpp"
#include "daemon/node/raft/timing/timing_service.hpp"
#include "daemon/node/state/snapshots/snapshot_copies.hpp"

#include <functional>
#include <string>
#include <vector>

namespace quorumd::node {

/// The members of a Raft group: who they are, their status, and changes of the members and of the leader. Belongs to
/// the group's loop.
class raft_cluster final : public cluster_view {
 public:
  struct seams {
    timing_service& timing;
    std::function<snapshot_copies&()> copies;
    std::function<log_driver&()> log;
    /// This member's state has turned out to be corrupt.
    std::function<void()> corrupted;
  };
  /// `logged`: see member_admin::begin().
  raft_cluster(const raft_context& c, seams s, const std::vector<entry>& logged);

  /// The core has other members.
  void core_changed_members() { admin_.members_changed(); }
  /// Other members may be in force, or applied.
  void follow_members();
  /// Periodic work: answers requests about the cluster, and notices this member's removal.
  void maintain_requests();
  /// Periodic work: hands the leadership over, compares the states, and records data directories.
  void maintain_members();
  /// For the first group: tells the further groups of a change of the members. Call it once a turn.
  void post_members();
  /// Applies the witness_rule. Call it once a turn, after the core's input.
  void keep_groups_together();
  /// Whether this group may have to act as soon as group 1 has another leader. Nothing wakes it for that.
  [[nodiscard]] bool awaits_first_leader() const { return awaits_first_leader_; }
  /// Whether a request about the cluster waits for its answer.
  [[nodiscard]] bool asked() const { return status_.asked() || admin_.asked() || relay_.asked() || gathering_.asked(); }
  /// Answers every such request: the node stops.
  void end();

  void stream_began(node_id peer);
  void stream_lost(node_id peer) { relay_.broken(peer); }
  void told_removed(log_index by) { tracker_.told_removed(by); }
  void take(node_id from, const wire::status_query& m);
  void take(node_id from, const wire::status_answer& m);
  void take(node_id from, const wire::relay_request& m);
  void take(node_id from, const wire::relay_reply& m) { relay_.answered(from, m); }

  [[nodiscard]] member_admin& admin() { return admin_; }
  [[nodiscard]] const std::vector<node_id>& witnesses() const { return tracker_.witnesses(); }

 private:
  [[nodiscard]] term current_term() const override { return context_.core.hard().term; }
  [[nodiscard]] bool leads() const override { return context_.leads(); }
  [[nodiscard]] std::string_view leader_address() const override;
  [[nodiscard]] client::status_row own_status() const override;
  void collect_status(status_receiver done) override;
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_members() const override {
    return consistency_.corrupt_in_any_group();
  }
  [[nodiscard]] client::links_reply links() const override { return context_.options.links(); }
  [[nodiscard]] bool has_space() const override {
    return context_.outside.wal.accepting_puts() && !context_.machine.queues().memory().is_full();
  }
  [[nodiscard]] client::members_reply members() const override { return admin_.shown(); }
  [[nodiscard]] client::members_reply applied_members() const override { return admin_.applied(); }
  [[nodiscard]] member_answer join(const client::join_request& r) const override { return admin_.join(r); }
  void join_at_leader(const client::join_request& r, coro::time_point deadline, member_receiver done) override;
  void change_here(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                   member_receiver done) override;
  void change_members(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                      member_receiver done) override;
  void transfer_leadership(const client::leader_transfer& t, at_follower how, const credentials_ref& by,
                           coro::time_point deadline, member_receiver done) override;
  void ask_member(const client::member_question& q, coro::time_point deadline, relayed_receiver done) override;
  void copy_snapshot(const client::snapshot_request& r, snapshot_format f, snapshot_receiver done) override {
    if (f == snapshot_format::own && context_.state.members().roster().groups.count > 1 && r.group != wire::first_group)
      return context_.machine.copy_further_group(r, std::move(done));
    seams_.copies().ask(r, std::move(done), f);
  }
  void copy_keyspace(kv::keyspace_id id, const client::snapshot_request& r, snapshot_receiver done) override {
    seams_.copies().ask(r, std::move(done), snapshot_format::etcd, id);
  }
  void ask_keyspaces(const client::keyspace_request& r, const credentials_ref& by, coro::time_point deadline,
                     keyspaces_receiver done) override {
    context_.machine.ask_keyspaces(r, by, deadline, std::move(done));
  }

  [[nodiscard]] bool takes_relayed(node_id member) const;
  /// The leader that this member can pass requests on to; 0: there is none, or this member leads.
  [[nodiscard]] node_id relaying_leader() const;
  void transfer_here(const client::leader_transfer& t, coro::time_point deadline, member_receiver done);
  void serve_relayed(const relayed_request& r, coro::time_point deadline, const relayed_receiver& done);
  [[nodiscard]] member_receiver with_audit(const credentials_ref& by, audit_record r, member_receiver done);
  void judged(const std::string& why);
  /// Null in a further group.
  [[nodiscard]] route_table* routes() const { return context_.is_further() ? nullptr : context_.options.routes.get(); }
  void maintain_routes();
  [[nodiscard]] bool has_slow_disk() const { return context_.is_slow(seams_.log().last_write()); }
  [[nodiscard]] bool has_sole_copy() const;
  void post_standing();
  void report_backlog();
  void look_at_learners();
  [[nodiscard]] std::vector<client::state_mark> marks() const;

  const raft_context context_;
  const seams seams_;
  incarnation_recorder incarnations_;
  member_admin admin_;
  member_tracker tracker_;
  member_relay relay_;
  leader_gathering gathering_;
  succession succession_;
  witness_rule witness_rule_;
  bool has_backlog_ = false;
  bool awaits_first_leader_ = false;
  status_collector status_;
  member_memory memory_;
  consistency consistency_;
  group_standing standing_;
  log_index posted_members_;
  coro::time_point next_look_; ///< at the learners
};

} // namespace quorumd::node
