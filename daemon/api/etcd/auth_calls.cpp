#include "daemon/api/etcd/open_calls.hpp"

#include "daemon/api/auth/passwords.hpp"
#include "daemon/api/etcd/access.hpp"

#include "rpc.pb.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <string>
#include <utility>

/// etcd's Auth: each call becomes a command, a question, or a request with a password.
namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

kv::permission permission_of(const authpb::Permission& p) {
  return {.type = static_cast<kv::permission_type>(std::clamp<int>(p.permtype(), 0, UINT8_MAX)),
          .key = p.key(),
          .range_end = p.range_end()};
}

} // namespace

void open_calls::ask_auth(std::int32_t id, const call& c, service::time_limits until, std::string_view message) {
  const auto number = static_cast<std::uint64_t>(id);
  const std::uint32_t slot = slot_of(c.head.what);
  const auto change = [&](auto what) {
    the_service().write(number, slot, until, c.head.by, kv::auth_command{std::move(what)});
  };
  const auto question = [&](kv::auth_question::kind what, std::string_view name = {}) {
    the_service().write(number, slot, until, c.head.by, kv::auth_question{.what = what, .name = name});
  };
  const auto password = [&](node::password_request::kind what, const std::string& name, const std::string& text) {
    the_service().password(number, slot, until, c.head.by, {.what = what, .name = name, .password = text});
  };
  // etcd's clients may hash a password themselves. They send the hash in base64.
  const auto with_hash = [&](auto what, const std::string& base64) {
    std::string hashed;
    if (!absl::Base64Unescape(base64, &hashed) || !is_password_hash(hashed))
      return finish(id, {grpc_code::invalid_argument,
                         "etcdserver: hashedPassword is not a bcrypt hash with a cost of at most 14"});
    what.password = hashed;
    change(what);
  };
  using asked = kv::auth_question::kind;
  using secret = node::password_request::kind;
  switch (c.head.what) {
  case method::auth_status:
    return question(asked::status);
  case method::auth_enable:
    return change(kv::enable_auth{});
  case method::auth_disable:
    return change(kv::disable_auth{});
  case method::authenticate:
    // Clients log in before each stream, and give the stream up if that fails. So the log-in outwaits an election.
    if (c.head.timeout.count() == 0) until = the_service().limits(the_service().options().timeout_max);
    return parse<pb::AuthenticateRequest>(id, message,
                                          [&](const auto& m) { password(secret::log_in, m.name(), m.password()); });
  case method::user_add:
    return parse<pb::AuthUserAddRequest>(id, message, [&](const auto& m) {
      if (m.options().no_password()) return change(kv::add_user{.name = m.name(), .password = {}});
      if (!m.password().empty() || m.hashedpassword().empty())
        return password(secret::add_user, m.name(), m.password());
      with_hash(kv::add_user{.name = m.name(), .password = {}}, m.hashedpassword());
    });
  case method::user_change_password:
    return parse<pb::AuthUserChangePasswordRequest>(id, message, [&](const auto& m) {
      if (!m.password().empty() || m.hashedpassword().empty())
        return password(secret::set_password, m.name(), m.password());
      with_hash(kv::set_password{.name = m.name(), .password = {}}, m.hashedpassword());
    });
  case method::user_get:
    return parse<pb::AuthUserGetRequest>(id, message, [&](const auto& m) { question(asked::user, m.name()); });
  case method::user_list:
    return question(asked::users);
  case method::user_delete:
    return parse<pb::AuthUserDeleteRequest>(id, message, [&](const auto& m) { change(kv::delete_user{m.name()}); });
  case method::user_grant_role:
    return parse<pb::AuthUserGrantRoleRequest>(
        id, message, [&](const auto& m) { change(kv::grant_role{.user = m.user(), .role = m.role()}); });
  case method::user_revoke_role:
    return parse<pb::AuthUserRevokeRoleRequest>(
        id, message, [&](const auto& m) { change(kv::revoke_role{.user = m.name(), .role = m.role()}); });
  case method::role_add:
    return parse<pb::AuthRoleAddRequest>(id, message, [&](const auto& m) { change(kv::add_role{m.name()}); });
  case method::role_get:
    return parse<pb::AuthRoleGetRequest>(id, message, [&](const auto& m) { question(asked::role, m.role()); });
  case method::role_list:
    return question(asked::roles);
  case method::role_delete:
    return parse<pb::AuthRoleDeleteRequest>(id, message, [&](const auto& m) { change(kv::delete_role{m.role()}); });
  case method::role_grant_permission:
    return parse<pb::AuthRoleGrantPermissionRequest>(id, message, [&](const auto& m) {
      if (!m.has_perm()) return refuse(number, kv::error(kv::errc::permission_not_given));
      change(kv::grant_permission{.role = m.name(), .what = permission_of(m.perm())});
    });
  case method::role_revoke_permission:
    return parse<pb::AuthRoleRevokePermissionRequest>(id, message, [&](const auto& m) {
      change(kv::revoke_permission{.role = m.role(), .key = m.key(), .range_end = m.range_end()});
    });
  default:
    return finish(id, {grpc_code::unimplemented, "unknown"});
  }
}

} // namespace quorumd::api::etcd
