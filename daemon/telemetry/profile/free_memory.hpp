#pragma once

#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "daemon/node/state/heap_gauge.hpp"

namespace quorumd::profile {

/// Returns memory to the system that the process no longer uses, for example after a burst of large replies. Returns a
/// little at a time, and keeps a `memory_reserve`. Runs until it is cancelled.
[[nodiscard]] coro::task<void> run_freeing_memory(coro::loop* home);

/// Turns transparent huge pages off for this process. With them, the kernel fills memory again that the allocator has
/// returned, and no figure of the allocator shows that.
void refuse_huge_pages();

/// The gauge of the daemon's allocator; null in a build with a sanitizer.
[[nodiscard]] node::heap_gauge* allocator_gauge();

} // namespace quorumd::profile
