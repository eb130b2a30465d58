#pragma once

#include "tests/daemon/api/etcd/grpc_client.hpp"
#include "tests/daemon/api/port_client.hpp"
#include "tests/daemon/fixture/node_rig.hpp"

#include "rpc.pb.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::testing {

/// A node with authentication on. root may do everything, u reads and writes k..l, none has no role.
class rights_rig {
 public:
  using metadata = grpc_client::headers;

  explicit rights_rig(const std::optional<kv::configure>& settings = {}, const api::session_options& o = {},
                      const api::client_port::options& port = {})
      : rig(options_of(o, port))
      , client(at(rig)) {
    REQUIRE(served(rig.call(client::health_request{})));
    if (settings) REQUIRE(served(rig.call(kv::command(*settings))));
    user("root", "root");
    role("r", authpb::Permission::READWRITE, "k", "l");
    user("u", "r");
    user("none");
    must("Auth/AuthEnable", etcdserverpb::AuthEnableRequest());
    root = log_in("root");
    u = log_in("u");
    none = log_in("none");
  }

  grpc_client::answer ask(std::string_view call, const google::protobuf::MessageLite& m, const metadata& by = {}) {
    return client.call("/etcdserverpb." + std::string(call), m, by);
  }
  /// As root.
  void must(std::string_view call, const google::protobuf::MessageLite& m) {
    const auto a = ask(call, m, root);
    REQUIRE_MESSAGE(a.ok(), (std::string(call) + ": " + a.text));
  }
  void user(const std::string& name, const std::string& role = {}) {
    etcdserverpb::AuthUserAddRequest add;
    add.set_name(name);
    add.set_password("password of " + name);
    must("Auth/UserAdd", add);
    if (role.empty()) return;
    etcdserverpb::AuthUserGrantRoleRequest grant;
    grant.set_user(name);
    grant.set_role(role);
    must("Auth/UserGrantRole", grant);
  }
  void role(const std::string& name, authpb::Permission::Type type, const std::string& key, const std::string& end) {
    etcdserverpb::AuthRoleAddRequest add;
    add.set_name(name);
    must("Auth/RoleAdd", add);
    etcdserverpb::AuthRoleGrantPermissionRequest grant;
    grant.set_name(name);
    grant.mutable_perm()->set_permtype(type);
    grant.mutable_perm()->set_key(key);
    grant.mutable_perm()->set_range_end(end);
    must("Auth/RoleGrantPermission", grant);
  }
  grpc_client::answer try_log_in(const std::string& name, const std::string& password) {
    etcdserverpb::AuthenticateRequest r;
    r.set_name(name);
    r.set_password(password);
    return ask("Auth/Authenticate", r);
  }
  metadata log_in(const std::string& name) {
    const auto a = try_log_in(name, "password of " + name);
    REQUIRE_MESSAGE(a.ok(), a.text);
    return {{"token", a.as<etcdserverpb::AuthenticateResponse>().token()}};
  }
  grpc_client::answer put(const std::string& key, const metadata& by, const std::string& value = "v") {
    etcdserverpb::PutRequest r;
    r.set_key(key);
    r.set_value(value);
    return ask("KV/Put", r, by);
  }

  node_rig rig;
  grpc_client client;
  metadata root;
  metadata u;
  metadata none;

 private:
  static node_rig::options options_of(const api::session_options& o, api::client_port::options port) {
    port.session = o;
    return {.loops = 2, .clients = port};
  }
};

/// Every connection is as one whose certificate names the user u.
inline api::session_options certified_as_u() {
  return {.own = std::make_shared<const node::credentials>(node::credentials{kv::caller::kind::user, "u", {}})};
}

inline constexpr std::string_view permission_denied = "etcdserver: permission denied";
inline constexpr std::string_view user_needed = "etcdserver: user name is empty";
inline constexpr std::string_view bad_token = "etcdserver: invalid auth token";

} // namespace quorumd::testing
