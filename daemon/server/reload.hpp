#pragma once

#include "daemon/server/daemon.hpp"

#include <string>

namespace quorumd::daemon {

/// The result of a reload. Each line of the report is logged, too.
struct reloaded {
  bool admins = false;  ///< admin.users or admin.groups changed
  std::string report;   ///< a line for each thing that changed, or was refused
  bool refused = false; ///< whether something was refused, and stays as it was

  void tell(const std::string& line);
  /// For changes that need a restart.
  void warn(const std::string& line);
  void refuse(const std::string& line);
};

/// Reads the configuration again and takes log.level, shutdown.grace, the administrators, `link`, and the files of
/// `tls` and `auth` into `current`; the rest stays as it is in force. The report says what changed, what waits for a
/// restart, and each mistake of a configuration that is not taken.
reloaded reload(config::settings& current, const reread& again);

} // namespace quorumd::daemon
