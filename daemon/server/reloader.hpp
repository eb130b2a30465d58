#pragma once

#include "config/config.hpp"
#include "daemon/server/audit_log.hpp"
#include "daemon/server/jwt_files.hpp"
#include "daemon/server/reload.hpp"
#include "daemon/server/security.hpp"
#include "daemon/server/site.hpp"

#include <chrono>

namespace quorumd::daemon {

/// Keeps the settings, certificates and keys in force equal to their files, and writes each change to the audit log.
/// It needs no node, so it also works during the start. Belongs to the main thread.
class reloader {
 public:
  /// The time between two looks at the files.
  static constexpr std::chrono::seconds look_every{2};

  reloader(config::settings& in_force, const reread& again, security& tls, jwt_files& jwt, site& links,
           audit_log& audit)
      : settings_(in_force)
      , reread_(again)
      , security_(tls)
      , jwt_(jwt)
      , site_(links)
      , audit_(audit) {}

  /// Reads the configuration and all files again.
  [[nodiscard]] reloaded reload_all();
  /// Reads files that have changed, if a look is due. It may be called at any rate.
  void look();
  /// How long look() has nothing to do.
  [[nodiscard]] std::chrono::milliseconds idle_for() const;

 private:
  void record(const reloaded& done);

  config::settings& settings_;
  const reread& reread_;
  security& security_;
  jwt_files& jwt_;
  site& site_;
  audit_log& audit_;
  std::chrono::steady_clock::time_point next_look_ = std::chrono::steady_clock::now() + look_every;
};

} // namespace quorumd::daemon
