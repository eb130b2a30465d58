#pragma once

#include "daemon/kv/accounts.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/leases.hpp"
#include "daemon/kv/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace quorumd::kv {

/// A read or watch of a range of keys.
struct key_read {
  std::string_view key;
  std::string_view range_end;
};

/// Requests that are neither commands nor reads of keys.
enum class action : std::uint8_t {
  // Anybody, also without a user.
  see_health,   ///< whether the node serves, its version and its measurements
  log_in,       ///< log-ins: they show who the caller is
  open_stream,  ///< a stream of watches: each watch is a key_read of its own
  see_auth,     ///< whether authentication is on
  join_cluster, ///< a node that was added asks who the members are: it has no user yet
  // Every user.
  see_cluster, ///< the members, their status, and alarms
  // Root, and the ready-made roles.
  inspect,    ///< hashes of the state, and the watchers of keys
  copy_state, ///< snapshots
  // Root.
  change_cluster, ///< the members, the leader, alarms
  maintain,       ///< other work on a whole node: defragmentation, downgrades, profiles
};

/// The rights of a user of the admin socket. Each level includes the earlier ones.
enum class admin_level : std::uint8_t {
  read,    ///< sees keys, users and the cluster, and changes nothing
  operate, ///< also members, the leader, settings, compaction, snapshots and profiles
  all,     ///< also changes keys, leases and users
};

/// A client's request, in any protocol.
using any_request = std::variant<const command*, key_read, action>;

/// Decides whether the caller may do this. Every protocol and every request comes here, and nothing else decides. A
/// request that this function does not know needs root. A command in the log is decided when it is applied, so all
/// members decide alike. While authentication is off, everything is allowed; but see store::allows().
///
/// A command needs the rights to all that it could do: both lists of a transaction and of those nested in it, the
/// previous values that it asks for, and the other keys of the leases that it names. So the answer does not depend on
/// the keys' values, and tells nothing about them.
///
/// Errors: those of accounts::recognise(), and permission_denied.
[[nodiscard]] result<void> decide(const accounts& a, const leases& l, const caller& by, const any_request& what);
/// The same for a caller that was recognised before, as of a watch. token_unknown: the user or the password changed.
[[nodiscard]] result<void> decide(const accounts& a, const leases& l, const identity& who, const any_request& what);

/// The same for a user of the admin socket. It holds whether authentication is on or off.
[[nodiscard]] result<void> decide(admin_level level, const any_request& what);

/// Whether the request in `default` leads to power over other keyspaces. Its users become the cluster's administrators,
/// and its quota protects the memory of all.
[[nodiscard]] bool concerns_all_keyspaces(const any_request& what);

/// The first right that a refused caller lacks, for logs: `write on app/a`. It may contain any bytes.
[[nodiscard]] std::string missing_right(const accounts& a, const leases& l, const caller& by, const any_request& what);

/// Whether the caller may read all keys of the lease.
[[nodiscard]] bool may_read_keys(const accounts& a, const leases& l, const caller& by, lease_id id);

} // namespace quorumd::kv
