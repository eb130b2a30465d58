#pragma once

#include <chrono>
#include <cstddef>

// The guard is a process between quorumd and a command that quorumd runs. It adopts the command's orphans, so none
// leaves the tree, and it ends the tree on time even if quorumd is stopped or dead.
namespace quorumd::client {

/// Each order replaces the one before. The times are those of uptime().
struct guard_order {
  static constexpr std::chrono::nanoseconds never = std::chrono::nanoseconds::max();

  std::chrono::nanoseconds terminate_at = never; ///< SIGTERM for the whole tree
  std::chrono::nanoseconds kill_at = never;      ///< SIGKILL
  bool releases = false;                         ///< the guard ends, and the remaining processes run on

  friend bool operator==(const guard_order&, const guard_order&) = default;
};

/// The guard reports when the command has ended, and again when it ends itself.
struct guard_report {
  int start_error = 0;     ///< errno if the command could not be started
  int status = 0;          ///< as waitpid() returns it
  bool terminated = false; ///< the guard has signalled the tree
  bool is_last = false;    ///< the tree has ended, or was released
};

/// The time between SIGTERM and SIGKILL for processes that outlive their command, unless a lease leaves less.
inline constexpr std::chrono::seconds orphan_grace{10};

/// Makes this process the guard. Call it just after fork(), with all signals blocked. It allocates nothing, because the
/// parent has threads. `channel` is a socket of packets.
[[noreturn]] void become_guard(int channel, char* const* arguments, char* const* environment, guard_order first);

/// Sends the signal to the descendants of this process, parents first, so that no script goes on to its next step. It
/// leaves out children that started before `since`, a time since boot, and their descendants. Returns how many living
/// processes it found; none without /proc. Safe after fork(); for one thread at a time.
std::size_t signal_descendants(int signal, std::chrono::nanoseconds since = {});

} // namespace quorumd::client
