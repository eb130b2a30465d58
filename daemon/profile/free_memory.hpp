#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"

namespace quorumd::profile {

/// Returns memory to the system that the process no longer uses, for example after a burst of large replies. Returns a
/// little at a time, and keeps a `memory_reserve`. Runs until it is cancelled.
[[nodiscard]] coro::task<void> run_freeing_memory(coro::loop* home);

} // namespace quorumd::profile
