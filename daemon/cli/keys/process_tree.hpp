#pragma once

#include <chrono>
#include <cstddef>

namespace quorumd::cli {

/// Sends the signal to the descendants of this process, parents first, so that no script goes on to its next step. It
/// leaves out children that started before `since`, a time since boot, and their descendants. Returns how many living
/// processes it found; none without /proc. Safe after fork(); for one thread at a time.
std::size_t signal_descendants(int signal, std::chrono::nanoseconds since = {});

} // namespace quorumd::cli
