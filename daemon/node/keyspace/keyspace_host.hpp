#pragma once

#include "daemon/kv/keyspace_id.hpp"
#include "daemon/node/common/members/audit_record.hpp"
#include "daemon/node/common/members/leader_presence.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/accounts/auth_view.hpp"
#include "daemon/node/keyspace/keyspace.hpp"
#include "wire/handshake.hpp"

#include <functional>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// The way from a connection to its keyspace. From any loop, unless a function says otherwise.
class keyspace_host {
 public:
  virtual ~keyspace_host() = default;

  /// Both empty the batch.
  virtual void submit(std::vector<write_request>& batch) = 0;
  virtual void submit(std::vector<read_request>& batch) = 0;
  /// A sink without room (reply_sink::has_room) has some again.
  virtual void room_returned() = 0;
  /// Runs f on the group's loop, in its next turn.
  virtual void call(std::move_only_function<void(keyspace&)> f) = 0;
  /// Only on the group's loop.
  [[nodiscard]] virtual keyspace& the_keyspace() = 0;

  [[nodiscard]] virtual group_id group_number() const { return group_id(1); }
  /// 0 and an empty name for `default`.
  [[nodiscard]] virtual kv::keyspace_id keyspace_id() const { return {}; }
  [[nodiscard]] virtual std::string_view keyspace_name() const { return {}; }
  [[nodiscard]] virtual const leader_presence& leader() const = 0;
  [[nodiscard]] virtual const auth_view& auth() const = 0;
  virtual void audit(const audit_record& r) const = 0;
  /// This node's identity. The members in it are those at its start.
  [[nodiscard]] virtual const wire::local_identity& self() const = 0;
  /// The members that this node has to reach now.
  [[nodiscard]] virtual std::vector<wire::member> members() const = 0;
};

} // namespace quorumd::node
