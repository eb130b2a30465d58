#pragma once

#include "config/config.hpp"
#include "daemon/api/auth/jwt.hpp"
#include "daemon/server/reload.hpp"
#include "wire/tls/watched_files.hpp"

#include <string>
#include <vector>

namespace quorumd::daemon {

/// Reads the keys for JWTs, and reads them again when they change. Belongs to the main thread.
class jwt_files {
 public:
  /// Returns why the files cannot be used; empty if they are in force now.
  [[nodiscard]] std::string open(const config::auth_settings& s);
  void reload(const config::auth_settings& s, reloaded& out);
  /// Call it every few seconds.
  void look(const config::auth_settings& s, reloaded& out) {
    if (files_.have_changed()) reload(s, out);
  }
  /// For any thread.
  [[nodiscard]] const api::live_jwt_keys& keys() const { return keys_; }

 private:
  tls::watched_files files_;
  api::live_jwt_keys keys_;
};

/// Reads `auth.jwt_jwks_file` as a start would, and returns the warnings about it.
[[nodiscard]] tls::loaded<std::vector<std::string>> check_jwks_file(const config::auth_settings& s);

} // namespace quorumd::daemon
