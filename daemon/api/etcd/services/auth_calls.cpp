#include "consensus/types/base64.hpp"
#include "daemon/api/auth/passwords.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "rpc.pb.h"

#include <algorithm>
#include <string>
#include <utility>

namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

kv::permission permission_of(const authpb::Permission& p) {
  return {.type = static_cast<kv::permission_type>(std::clamp<int>(p.permtype(), 0, UINT8_MAX)),
          .key = p.key(),
          .range_end = p.range_end()};
}

} // namespace

void serve_auth(const call_request& r) {
  service& s = r.the_service();
  service::time_limits until = r.until();
  const auto change = [&](auto what) { r.write(kv::auth_command{std::move(what)}); };
  const auto question = [&](kv::auth_question::kind what, std::string_view name = {}) {
    r.write(kv::auth_question{.what = what, .name = name});
  };
  const auto password = [&](node::password_request::kind what, const std::string& name, const std::string& text) {
    s.password(r.number(), r.slot(), until, r.head().by, {.what = what, .name = name, .password = text});
  };
  // etcd's clients may hash a password themselves. They send the hash in base64.
  const auto with_hash = [&](auto what, const std::string& base64) {
    const std::string hashed = from_base64(base64).value_or("");
    if (!is_password_hash(hashed))
      return r.finish(
          {grpc_code::invalid_argument, "etcdserver: hashedPassword is not a bcrypt hash with a cost of at most 14"});
    what.password = hashed;
    change(what);
  };
  using asked = kv::auth_question::kind;
  using secret = node::password_request::kind;
  switch (r.head().what) {
  case method::auth_status:
    return question(asked::status);
  case method::auth_enable:
    return change(kv::enable_auth{});
  case method::auth_disable:
    return change(kv::disable_auth{});
  case method::authenticate:
    // Clients log in before each stream, and give the stream up if that fails. So the log-in outwaits an election.
    if (r.head().timeout.count() == 0) until = s.limits(s.options().timeout_max);
    return r.parse<pb::AuthenticateRequest>([&](const auto& m) { password(secret::log_in, m.name(), m.password()); });
  case method::user_add:
    return r.parse<pb::AuthUserAddRequest>([&](const auto& m) {
      if (m.options().no_password()) return change(kv::add_user{.name = m.name(), .password = {}});
      if (!m.password().empty() || m.hashedpassword().empty())
        return password(secret::add_user, m.name(), m.password());
      with_hash(kv::add_user{.name = m.name(), .password = {}}, m.hashedpassword());
    });
  case method::user_change_password:
    return r.parse<pb::AuthUserChangePasswordRequest>([&](const auto& m) {
      if (!m.password().empty() || m.hashedpassword().empty())
        return password(secret::set_password, m.name(), m.password());
      with_hash(kv::set_password{.name = m.name(), .password = {}}, m.hashedpassword());
    });
  case method::user_get:
    return r.parse<pb::AuthUserGetRequest>([&](const auto& m) { question(asked::user, m.name()); });
  case method::user_list:
    return question(asked::users);
  case method::user_delete:
    return r.parse<pb::AuthUserDeleteRequest>([&](const auto& m) { change(kv::delete_user{m.name()}); });
  case method::user_grant_role:
    return r.parse<pb::AuthUserGrantRoleRequest>(
        [&](const auto& m) { change(kv::grant_role{.user = m.user(), .role = m.role()}); });
  case method::user_revoke_role:
    return r.parse<pb::AuthUserRevokeRoleRequest>(
        [&](const auto& m) { change(kv::revoke_role{.user = m.name(), .role = m.role()}); });
  case method::role_add:
    return r.parse<pb::AuthRoleAddRequest>([&](const auto& m) { change(kv::add_role{m.name()}); });
  case method::role_get:
    return r.parse<pb::AuthRoleGetRequest>([&](const auto& m) { question(asked::role, m.role()); });
  case method::role_list:
    return question(asked::roles);
  case method::role_delete:
    return r.parse<pb::AuthRoleDeleteRequest>([&](const auto& m) { change(kv::delete_role{m.role()}); });
  case method::role_grant_permission:
    return r.parse<pb::AuthRoleGrantPermissionRequest>([&](const auto& m) {
      if (!m.has_perm()) return r.finish(status_of(kv::error(kv::errc::permission_not_given)));
      change(kv::grant_permission{.role = m.name(), .what = permission_of(m.perm())});
    });
  case method::role_revoke_permission:
    return r.parse<pb::AuthRoleRevokePermissionRequest>([&](const auto& m) {
      change(kv::revoke_permission{.role = m.role(), .key = m.key(), .range_end = m.range_end()});
    });
  default:
    return r.finish({grpc_code::unimplemented, "unknown"});
  }
}

} // namespace quorumd::api::etcd
