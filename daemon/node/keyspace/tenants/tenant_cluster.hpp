#pragma once

#include "daemon/node/keyspace/keyspace.hpp"

#include <map>
#include <string>
#include <string_view>

namespace quorumd::node {

/// The cluster as the clients of a keyspace other than `default` see it. They can change nothing of it, and see the
/// figures of no other store. Belongs to the group's loop.
class tenant_cluster final : public cluster_view {
 public:
  tenant_cluster(const keyspace& of_default, const keyspace& own, kv::keyspace_id id, const wire::local_identity& self)
      : default_(of_default)
      , own_(own)
      , id_(id)
      , self_(self) {}

  [[nodiscard]] term current_term() const override { return whole().current_term(); }
  [[nodiscard]] bool leads() const override { return whole().leads(); }
  /// None, because a client that selects its keyspace by port or name would find `default` there.
  [[nodiscard]] std::string_view leader_address() const override { return {}; }
  [[nodiscard]] client::status_row own_status() const override;
  void collect_status(status_receiver done) override;
  [[nodiscard]] const std::map<node_id, std::string>& corrupt_members() const override {
    return whole().corrupt_members();
  }
  [[nodiscard]] bool has_space() const override { return whole().has_space(); }
  [[nodiscard]] client::members_reply members() const override { return as_own(whole().members()); }
  [[nodiscard]] client::members_reply applied_members() const override { return as_own(whole().applied_members()); }
  void copy_snapshot(const client::snapshot_request& r, snapshot_format f, snapshot_receiver done) override;

  [[nodiscard]] member_answer join(const client::join_request&) const override { return refusal(); }
  void join_at_leader(const client::join_request&, coro::time_point, member_receiver done) override { done(refusal()); }
  void change_here(const client::member_change&, const credentials_ref&, coro::time_point,
                   member_receiver done) override {
    done(refusal());
  }
  void change_members(const client::member_change&, const credentials_ref&, coro::time_point,
                      member_receiver done) override {
    done(refusal());
  }
  void transfer_leadership(const client::leader_transfer&, at_follower, const credentials_ref&, coro::time_point,
                           member_receiver done) override {
    done(refusal());
  }
  void ask_member(const client::member_question&, coro::time_point, relayed_receiver done) override;
  void ask_keyspaces(const client::keyspace_request&, const credentials_ref&, coro::time_point,
                     keyspaces_receiver done) override;

 private:
  [[nodiscard]] cluster_view& whole() const { return default_.cluster(); }
  [[nodiscard]] client::members_reply as_own(client::members_reply all) const;
  [[nodiscard]] static member_answer refusal();

  const keyspace& default_;
  const keyspace& own_;
  const kv::keyspace_id id_;
  const wire::local_identity& self_;
};

} // namespace quorumd::node
