#pragma once

#include "daemon/api/etcd/calls/methods.hpp"

#include <google/protobuf/message.h>

#include <cstdint>
#include <memory>
#include <string>

/// Every method of etcd's API, with the right that it needs and a request for it.
namespace quorumd::testing {

enum class needs : std::uint8_t {
  nobody,  ///< anybody may
  a_user,  ///< every user may
  of_keys, ///< callers with the right to the key
  root,
  no_call, ///< it is none of its own
};

/// There is no default: a method that is not here does not compile.
constexpr needs needs_of(api::etcd::method m) {
  using api::etcd::method;
  switch (m) {
  case method::none:
  case method::page:
  case method::step:
  case method::result:
    return needs::no_call;
  case method::authenticate:
  case method::auth_status:
  case method::health_check:
  case method::health_watch:
    return needs::nobody;
  case method::lease_grant:
  case method::lease_leases:
  case method::member_list:
  case method::status:
  case method::alarm:
  case method::receipt:
    return needs::a_user;
  case method::range:
  case method::range_stream:
  case method::put:
  case method::delete_range:
  case method::txn:
  case method::watch:
  case method::lease_revoke:
  case method::lease_keep_alive:
  case method::lease_time_to_live:
  case method::lock:
  case method::unlock:
  case method::campaign:
  case method::proclaim:
  case method::resign:
  case method::leader:
  case method::observe:
    return needs::of_keys;
  case method::compact:
  case method::defragment:
  case method::hash:
  case method::hash_kv:
  case method::move_leader:
  case method::member_add:
  case method::downgrade:
  case method::member_remove:
  case method::member_update:
  case method::member_promote:
  case method::auth_enable:
  case method::auth_disable:
  case method::user_add:
  case method::user_get:
  case method::user_list:
  case method::user_delete:
  case method::user_change_password:
  case method::user_grant_role:
  case method::user_revoke_role:
  case method::role_add:
  case method::role_get:
  case method::role_list:
  case method::role_delete:
  case method::role_grant_permission:
  case method::role_revoke_permission:
  case method::snapshot:
    return needs::root;
  }
  return needs::root;
}

/// A request about the key, or about lease 7, which has the key `k/leased`. Even if root sends it, it changes nothing
/// that others need.
[[nodiscard]] std::unique_ptr<google::protobuf::Message> message_for(api::etcd::method m, const std::string& key);

} // namespace quorumd::testing
