#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"

namespace quorumd::kv {

/// Validates what can be judged without the state: empty keys, options that exclude each other, the number of
/// operations, the size of the command, and keys that a transaction would change twice. Call it before accepting a
/// command. store::apply validates again, so that an invalid command in the log fails alike on every node.
///
/// Stricter than etcd in one point: a put and a delete of one key in two sibling nested transactions are refused in
/// either order (etcd misses the put that comes first). So a key changes at most once in a revision.
///
/// A node has its own limits for its clients, but must judge entries of the log by the constants.
[[nodiscard]] result<void> validate(const command& c, const request_limits& limits = {});
/// Whether the command exceeds the usual limits.
[[nodiscard]] bool is_large(const command& c);
[[nodiscard]] result<void> validate(const range_request& r);
/// Whether a session's command can have these numbers.
[[nodiscard]] result<void> validate(const session_call& c);

} // namespace quorumd::kv
