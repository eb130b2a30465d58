#pragma once

#include "daemon/api/session/emulated.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace quorumd::api::etcd {

/// The calls that quorumd answers, and the internal ones that are parts of them.
enum class method : std::uint8_t {
  none, ///< an unknown call
  range,
  range_stream,
  page,   ///< internal: the next page of an answer (paged_answer.hpp)
  step,   ///< internal: a step of a multi-step call (call_steps.hpp)
  result, ///< internal: a command whose result the call continues with (staged_result)
  put,
  delete_range,
  txn,
  compact,
  watch,
  lease_grant,
  lease_revoke,
  lease_keep_alive,
  lease_time_to_live,
  lease_leases,
  member_list,
  status,
  alarm,
  defragment,
  hash,
  hash_kv,
  move_leader,
  member_add,
  downgrade,
  member_remove,
  member_update,
  member_promote,
  auth_status,
  auth_enable,
  auth_disable,
  authenticate,
  user_add,
  user_get,
  user_list,
  user_delete,
  user_change_password,
  user_grant_role,
  user_revoke_role,
  role_add,
  role_get,
  role_list,
  role_delete,
  role_grant_permission,
  role_revoke_permission,
  health_check,
  receipt,
  lock,
  unlock,
  campaign,
  proclaim,
  resign,
  leader,
  observe,
  health_watch,
  snapshot,
};
inline constexpr std::size_t methods_known = static_cast<std::size_t>(method::snapshot) + 1;

/// The slot of a reply_to for a call. For a range it also has the limit, as far as 24 bits can hold it; 0 means no
/// limit. For a page it has the field of its keys there.
[[nodiscard]] constexpr std::uint32_t slot_of(method m, std::uint64_t limit = 0) {
  constexpr std::uint64_t most = (1U << 24) - 1;
  return static_cast<std::uint32_t>((limit < most ? limit : most) << 8) | static_cast<std::uint32_t>(m);
}
[[nodiscard]] constexpr method method_in(std::uint32_t slot) {
  return static_cast<method>(slot & 0xff);
}
[[nodiscard]] constexpr std::uint32_t limit_in(std::uint32_t slot) {
  return slot >> 8;
}

/// Returns none if the emulated version of etcd lacks the call.
[[nodiscard]] constexpr method known_to(const emulated_etcd& as, method m) {
  // RangeStream came with 3.7. Kubernetes tries it with every version.
  const bool after_3_4 = m == method::downgrade || m == method::auth_status || m == method::range_stream;
  return after_3_4 && as.before_3_5() ? method::none : m;
}

[[nodiscard]] constexpr bool renews(method m) {
  return m == method::lease_keep_alive;
}

/// Whether the request has many messages.
[[nodiscard]] constexpr bool is_client_streaming(method m) {
  return m == method::watch || m == method::lease_keep_alive;
}

/// Whether the call has many answers.
[[nodiscard]] constexpr bool is_server_streaming(method m) {
  return is_client_streaming(m) || m == method::observe || m == method::health_watch || m == method::snapshot ||
         m == method::range_stream;
}
/// Whether the call may wait long for something to happen.
[[nodiscard]] constexpr bool may_last(method m) {
  return (is_server_streaming(m) && m != method::range_stream) || m == method::lock || m == method::campaign;
}
/// Whether the call takes several steps (multi_step_call.hpp).
[[nodiscard]] constexpr bool is_multi_step(method m) {
  return m >= method::lock && m <= method::snapshot;
}

/// protobuf's full names of the messages.
[[nodiscard]] std::string_view request_of(method m);
[[nodiscard]] std::string_view response_of(method m);

/// Finds a call by its path: `/etcdserverpb.KV/Range`.
[[nodiscard]] method find_method(std::string_view path);
/// The path without its first slash. Empty for internal calls.
[[nodiscard]] std::string_view path_of(method m);
/// Finds a call by its path, `/v3/kv/range` or one of its aliases, also below /v3beta and /v3alpha. Returns none if
/// there is no such call.
[[nodiscard]] method find_json_method(std::string_view path);
/// The method's path below /v3/; empty if it has none.
[[nodiscard]] std::string_view json_path_of(method m);
/// Whether the path is below /v3, /v3beta or /v3alpha.
[[nodiscard]] bool is_json_path(std::string_view path);
/// The error text for a path that names no call. It names the unknown service or method.
[[nodiscard]] std::string_view unknown_of(std::string_view path);

} // namespace quorumd::api::etcd
