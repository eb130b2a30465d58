#pragma once

#include "daemon/client/guard/command_guard.hpp"
#include "daemon/client/guard/exec_list.hpp"

#include <sys/types.h>

#include <boost/system/result.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

namespace quorumd::client {

/// A command and all processes that it starts, under a guard (command_guard.hpp). They end if this object or this
/// process does.
///
/// A command that exits by itself may leave processes behind on purpose, as a script that starts a service does. These
/// run on. After any other end, the whole tree ends.
class guarded_command {
 public:
  /// Starts the command. outcome() reports a failure.
  guarded_command(const std::vector<std::string>& words, const added_variables& variables, guard_order limit = {});
  guarded_command(const guarded_command&) = delete;
  guarded_command& operator=(const guarded_command&) = delete;
  ~guarded_command();

  /// Moves the times at which the tree ends at the latest.
  void limit_to(guard_order limit) { limit_ = limit; }
  /// Asks for SIGTERM now, and for SIGKILL after `grace`. A later call can only shorten the time.
  void terminate(std::optional<std::chrono::nanoseconds> grace);
  /// Exchanges news with the guard. Call it regularly, and after the functions above, until it returns true.
  [[nodiscard]] bool has_ended();
  /// Blocks until then.
  void wait();

  /// After the end: the exit code, or 128 plus the number of the signal that ended the command. An error: it did not
  /// start.
  [[nodiscard]] boost::system::result<int, std::error_code> outcome() const;
  [[nodiscard]] bool was_terminated() const { return report_ && report_->terminated; }
  /// Whether the guard signalled the tree although nobody called terminate().
  [[nodiscard]] bool reached_limit() const { return reached_limit_; }
  [[nodiscard]] bool left_processes() const { return sent_.releases && !was_terminated(); }

 private:
  void send_order();
  void take_reports();

  const std::chrono::nanoseconds started_;
  guard_order limit_;
  guard_order asked_; ///< by terminate()
  guard_order sent_;
  std::optional<guard_report> report_;
  pid_t guard_ = -1; ///< negative after its end
  int channel_ = -1;
  bool reached_limit_ = false;
};

/// From now on this process adopts the tree of a guard that is killed, so that guarded_command can end it. Only for a
/// process that runs one command, because nothing reaps the adopted processes.
void back_up_guard();

} // namespace quorumd::client
