#pragma once

#include <chrono>
#include <cstdint>

namespace quorumd::bench {

/// The counters of a process, over all its threads.
struct usage {
  double cpu_us = 0;
  double switches = 0;     ///< context switches, voluntary or not
  double peak_mib = 0;     ///< the highest resident memory so far
  double system_calls = 0; ///< only those that send, receive, poll or set a timer
  double packets = 0;      ///< TCP segments from the socket that sent last, with pure acknowledgements
  double handled = 0;      ///< see count_handled()
  double waited_us = 0;    ///< see count_wait()
};

[[nodiscard]] usage own_usage();
[[nodiscard]] usage operator-(const usage& after, const usage& before);

/// A server counts messages before it answers them, so that the client can check the number.
void count_handled(std::uint64_t messages);
/// A server adds the time that requests waited for its state.
void count_wait(std::chrono::nanoseconds waited);

} // namespace quorumd::bench
