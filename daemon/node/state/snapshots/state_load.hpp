#pragma once

#include "coro/fatal.hpp"
#include "coro/task.hpp"
#include "daemon/node/state/snapshots/disposal.hpp"
#include "daemon/node/state/snapshots/snapshot_transfer.hpp"

#include <cstddef>
#include <optional>

namespace quorumd::node {

/// Loads the whole state of a received snapshot, on the worker. Its outline has replaced the old state, so the member
/// never holds two states. It cannot continue without the keys: if the file has become unreadable, the node ends, and
/// the result is empty. The next start repairs the file.
///
/// References: the caller awaits in the same statement.
[[nodiscard]] coro::task<std::optional<applier::state>> load_state(snapshot_transfer& published, kv::options store,
                                                                   std::size_t slice_bytes, disposal place,
                                                                   coro::fatal_hook& fatal);

} // namespace quorumd::node
