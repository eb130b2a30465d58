#pragma once

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"

#include <utility>

namespace quorumd::sim {

/// Plants bug::decide_when_proposed between a client port and its node. A write that the rights allow at its arrival
/// goes on as a command of the member itself, which the store always allows.
class early_rights final : public node::keyspace_host {
 public:
  explicit early_rights(node::keyspace_host& next)
      : next_(next) {}

  void submit(std::vector<node::write_request>& batch) override {
    for (node::write_request& r : batch) {
      const auto asked = kv::decode_command(std::as_const(r.command).payload());
      if (auth().needs_users() && asked && the_keyspace().store().allows(asked->by, &asked->what))
        r.command = kv::encode_command(arena_, asked->what, asked->call, kv::the_member_itself);
    }
    next_.submit(batch);
  }
  void submit(std::vector<node::read_request>& batch) override { next_.submit(batch); }
  void room_returned() override { next_.room_returned(); }
  void call(std::move_only_function<void(node::keyspace&)> f) override { next_.call(std::move(f)); }
  node::keyspace& the_keyspace() override { return next_.the_keyspace(); }
  [[nodiscard]] const node::leader_presence& leader() const override { return next_.leader(); }
  [[nodiscard]] const node::auth_view& auth() const override { return next_.auth(); }
  void audit(const node::audit_record& r) const override { next_.audit(r); }
  [[nodiscard]] const wire::local_identity& self() const override { return next_.self(); }
  [[nodiscard]] std::vector<wire::member> members() const override { return next_.members(); }

 private:
  node::keyspace_host& next_;
  chunk_arena arena_;
};

} // namespace quorumd::sim
