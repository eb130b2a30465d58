#pragma once

#include "config/config.hpp"
#include "daemon/cli/framework/terminal/command_error.hpp"
#include "daemon/server/daemon.hpp"

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>

namespace quorumd::cli {

/// A node in a child process, which ends with this object or with this process. Its log and its process id are in the
/// files DATA_DIR.log and DATA_DIR.pid.
class member_process {
 public:
  /// The child keeps the descriptor `lock` open.
  member_process(config::settings s, int lock)
      : settings_(std::move(s))
      , lock_(lock) {}
  member_process(const member_process&) = delete;
  member_process& operator=(const member_process&) = delete;
  ~member_process();

  /// The child does not exec, so call this while the process has one thread.
  [[nodiscard]] result<void> start(const daemon::serve_options& how);
  /// Returns the status of waitpid() once, after the process has ended.
  [[nodiscard]] std::optional<int> reap();

  [[nodiscard]] bool runs() const { return pid_ > 0; }
  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] const config::settings& settings() const { return settings_; }
  /// The last line of the log, which says why a node has ended.
  [[nodiscard]] std::string last_words() const;

 private:
  [[noreturn]] void become_member(pid_t parent, int log, const daemon::serve_options& how) const;
  [[nodiscard]] std::string file(const char* extension) const { return settings_.node.data_dir.string() + extension; }

  const config::settings settings_;
  const int lock_;
  pid_t pid_ = -1;
};

} // namespace quorumd::cli
