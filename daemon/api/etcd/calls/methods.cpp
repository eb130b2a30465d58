#include "daemon/api/etcd/calls/methods.hpp"

#include "daemon/api/etcd/services/services.hpp"
#include "daemon/api/session/call_counts.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace quorumd::api::etcd {
namespace {

using kv::action;

/// The call becomes commands and reads of keys, and each of them needs its own right.
constexpr std::optional<action> by_content;

struct call_of_api {
  method what;
  std::string_view path;
  std::string_view json_path;         ///< below /v3/; empty: it has none
  void (*serve)(const call_request&); ///< null: the request has many messages
  std::optional<action> right;
  std::string_view request;    ///< the message's name, without its package and `Request`
  std::string_view response{}; ///< the same, without `Response`; empty: as the request
};

constexpr call_of_api all_calls[]{
    {method::range, "/etcdserverpb.KV/Range", "kv/range", serve_kv, by_content, "Range"},
    {method::range_stream, "/etcdserverpb.KV/RangeStream", "", serve_kv, by_content, "Range", "RangeStream"},
    {method::put, "/etcdserverpb.KV/Put", "kv/put", serve_kv, by_content, "Put"},
    {method::delete_range, "/etcdserverpb.KV/DeleteRange", "kv/deleterange", serve_kv, by_content, "DeleteRange"},
    {method::txn, "/etcdserverpb.KV/Txn", "kv/txn", serve_kv, by_content, "Txn"},
    {method::compact, "/etcdserverpb.KV/Compact", "kv/compaction", serve_kv, by_content, "Compaction"},
    {method::watch, "/etcdserverpb.Watch/Watch", "watch", nullptr, action::open_stream, "Watch"},
    {method::lease_grant, "/etcdserverpb.Lease/LeaseGrant", "lease/grant", serve_lease, by_content, "LeaseGrant"},
    {method::lease_revoke, "/etcdserverpb.Lease/LeaseRevoke", "lease/revoke", serve_lease, by_content, "LeaseRevoke"},
    {method::lease_keep_alive, "/etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive", nullptr, by_content,
     "LeaseKeepAlive"},
    {method::lease_time_to_live, "/etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive", serve_lease, by_content,
     "LeaseTimeToLive"},
    {method::lease_leases, "/etcdserverpb.Lease/LeaseLeases", "lease/leases", serve_lease, by_content, "LeaseLeases"},
    {method::member_list, "/etcdserverpb.Cluster/MemberList", "cluster/member/list", serve_cluster, action::see_cluster,
     "MemberList"},
    {method::status, "/etcdserverpb.Maintenance/Status", "maintenance/status", serve_maintenance, action::see_cluster,
     "Status"},
    // A request that raises or ends an alarm needs change_cluster.
    {method::alarm, "/etcdserverpb.Maintenance/Alarm", "maintenance/alarm", serve_maintenance, action::see_cluster,
     "Alarm"},
    {method::defragment, "/etcdserverpb.Maintenance/Defragment", "maintenance/defragment", serve_maintenance,
     action::maintain, "Defragment"},
    {method::hash, "/etcdserverpb.Maintenance/Hash", "maintenance/hash", serve_maintenance, action::inspect, "Hash"},
    {method::hash_kv, "/etcdserverpb.Maintenance/HashKV", "maintenance/hashkv", serve_maintenance, action::inspect,
     "HashKV"},
    {method::snapshot, "/etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", serve_snapshot, action::copy_state,
     "Snapshot"},
    {method::move_leader, "/etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership", serve_maintenance,
     action::change_cluster, "MoveLeader"},
    {method::member_add, "/etcdserverpb.Cluster/MemberAdd", "cluster/member/add", serve_cluster, action::change_cluster,
     "MemberAdd"},
    {method::downgrade, "/etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade", serve_maintenance,
     action::maintain, "Downgrade"},
    {method::member_remove, "/etcdserverpb.Cluster/MemberRemove", "cluster/member/remove", serve_cluster,
     action::change_cluster, "MemberRemove", "Members"},
    {method::member_update, "/etcdserverpb.Cluster/MemberUpdate", "cluster/member/update", serve_cluster,
     action::change_cluster, "MemberUpdate", "Members"},
    {method::member_promote, "/etcdserverpb.Cluster/MemberPromote", "cluster/member/promote", serve_cluster,
     action::change_cluster, "MemberPromote", "Members"},
    {method::auth_status, "/etcdserverpb.Auth/AuthStatus", "auth/status", serve_auth, by_content, "AuthStatus"},
    {method::authenticate, "/etcdserverpb.Auth/Authenticate", "auth/authenticate", serve_auth, action::log_in,
     "Authenticate"},
    {method::auth_enable, "/etcdserverpb.Auth/AuthEnable", "auth/enable", serve_auth, by_content, "AuthEnable"},
    {method::auth_disable, "/etcdserverpb.Auth/AuthDisable", "auth/disable", serve_auth, by_content, "AuthDisable"},
    {method::user_add, "/etcdserverpb.Auth/UserAdd", "auth/user/add", serve_auth, by_content, "AuthUserAdd"},
    {method::user_get, "/etcdserverpb.Auth/UserGet", "auth/user/get", serve_auth, by_content, "AuthUserGet"},
    {method::user_list, "/etcdserverpb.Auth/UserList", "auth/user/list", serve_auth, by_content, "AuthUserList"},
    {method::user_delete, "/etcdserverpb.Auth/UserDelete", "auth/user/delete", serve_auth, by_content,
     "AuthUserDelete"},
    {method::user_change_password, "/etcdserverpb.Auth/UserChangePassword", "auth/user/changepw", serve_auth,
     by_content, "AuthUserChangePassword"},
    {method::user_grant_role, "/etcdserverpb.Auth/UserGrantRole", "auth/user/grant", serve_auth, by_content,
     "AuthUserGrantRole"},
    {method::user_revoke_role, "/etcdserverpb.Auth/UserRevokeRole", "auth/user/revoke", serve_auth, by_content,
     "AuthUserRevokeRole"},
    {method::role_add, "/etcdserverpb.Auth/RoleAdd", "auth/role/add", serve_auth, by_content, "AuthRoleAdd"},
    {method::role_get, "/etcdserverpb.Auth/RoleGet", "auth/role/get", serve_auth, by_content, "AuthRoleGet"},
    {method::role_list, "/etcdserverpb.Auth/RoleList", "auth/role/list", serve_auth, by_content, "AuthRoleList"},
    {method::role_delete, "/etcdserverpb.Auth/RoleDelete", "auth/role/delete", serve_auth, by_content,
     "AuthRoleDelete"},
    {method::role_grant_permission, "/etcdserverpb.Auth/RoleGrantPermission", "auth/role/grant", serve_auth, by_content,
     "AuthRoleGrantPermission"},
    {method::role_revoke_permission, "/etcdserverpb.Auth/RoleRevokePermission", "auth/role/revoke", serve_auth,
     by_content, "AuthRoleRevokePermission"},
    {method::health_check, "/grpc.health.v1.Health/Check", "", serve_health, action::see_health, "HealthCheck"},
    {method::health_watch, "/grpc.health.v1.Health/Watch", "", serve_health, action::see_health, "HealthCheck"},
    {method::receipt, "/quorumdpb.Receipts/Receipt", "receipt", serve_receipt, action::see_cluster, "Receipt"},
    {method::lock, "/v3lockpb.Lock/Lock", "lock/lock", serve_lock, by_content, "Lock"},
    {method::unlock, "/v3lockpb.Lock/Unlock", "lock/unlock", serve_lock, by_content, "Unlock"},
    {method::campaign, "/v3electionpb.Election/Campaign", "election/campaign", serve_election, by_content, "Campaign"},
    {method::proclaim, "/v3electionpb.Election/Proclaim", "election/proclaim", serve_election, by_content, "Proclaim"},
    {method::leader, "/v3electionpb.Election/Leader", "election/leader", serve_election, by_content, "Leader"},
    {method::observe, "/v3electionpb.Election/Observe", "election/observe", serve_election, by_content, "Leader"},
    {method::resign, "/v3electionpb.Election/Resign", "election/resign", serve_election, by_content, "Resign"},
};

/// The rows of `none` and of the three internal methods are empty.
constexpr auto calls_by_method = [] {
  std::array<call_of_api, methods_known> rows{};
  for (const call_of_api& c : all_calls) rows[std::to_underlying(c.what)] = c;
  return rows;
}();
static_assert(std::ranges::count(calls_by_method, method::none, &call_of_api::what) == 4, "each method needs a row");

static_assert(call_counts::method_count == methods_known, "call_counts needs one entry for each method");

const call_of_api& row_of(method m) {
  return calls_by_method[static_cast<std::size_t>(m)];
}

/// The full names of the method's request and response, which are in the package of its service.
const std::array<std::string, 2>& message_names(method m) {
  static const auto all = [] {
    std::array<std::array<std::string, 2>, methods_known> names;
    for (const call_of_api& c : all_calls) {
      const std::string package(c.path.substr(1, c.path.rfind('.')));
      names[std::to_underlying(c.what)] = {package + std::string(c.request) + "Request",
                                           package + std::string(c.response.empty() ? c.request : c.response) +
                                               "Response"};
    }
    return names;
  }();
  return all[static_cast<std::size_t>(m)];
}

/// The path below /v3, /v3beta or /v3alpha. Nothing: it is another path.
std::optional<std::string_view> below_version(std::string_view path) {
  for (const std::string_view version : {"/v3/", "/v3beta/", "/v3alpha/"})
    if (path.starts_with(version)) return path.substr(version.size());
  return std::nullopt;
}

} // namespace

void dispatch(const call_request& r) {
  row_of(r.head().what).serve(r);
}

method find_method(std::string_view path) {
  for (const call_of_api& c : all_calls)
    if (c.path == path) return c.what;
  return method::none;
}

method find_json_method(std::string_view path) {
  std::string_view rest = below_version(path).value_or("");
  if (rest == "kv/lease/revoke" || rest == "kv/lease/timetolive" || rest == "kv/lease/leases") rest.remove_prefix(3);
  for (const call_of_api& c : all_calls)
    if (!rest.empty() && c.json_path == rest) return c.what;
  return method::none;
}

bool is_json_path(std::string_view path) {
  return below_version(path).has_value();
}

std::string_view request_of(method m) {
  return message_names(m)[0];
}

std::string_view response_of(method m) {
  return message_names(m)[1];
}

std::string_view path_of(method m) {
  const std::string_view path = row_of(m).path;
  return path.empty() ? path : path.substr(1);
}

std::string_view json_path_of(method m) {
  return row_of(m).json_path;
}

std::optional<kv::action> required_right(method m) {
  return row_of(m).right;
}

std::string_view unknown_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  const std::string_view service = slash == std::string_view::npos ? path : path.substr(0, slash + 1);
  const bool known = std::ranges::any_of(all_calls, [&](const call_of_api& c) { return c.path.starts_with(service); });
  return known ? "method" : "service";
}

} // namespace quorumd::api::etcd
