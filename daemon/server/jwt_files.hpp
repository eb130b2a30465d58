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
  [[nodiscard]] std::string open(const config::auth_settings& s) {
    std::vector<std::string> paths = s.jwt_keys;
    paths.push_back(s.jwt_signing_key.string());
    files_.watch(paths);
    auto read = api::jwt_keys::load({.method = s.jwt_method,
                                     .signing_key = s.jwt_signing_key.string(),
                                     .more_keys = s.jwt_keys,
                                     .audiences = s.jwt_audiences,
                                     .issuers = s.jwt_issuers,
                                     .checks_revision = s.jwt_check_revision});
    if (!read) return "JWT: " + read.error().what();
    keys_.replace(s.has_jwt() ? *read : nullptr);
    return {};
  }
  void reload(const config::auth_settings& s, reloaded& out) {
    if (const std::string wrong = open(s); !wrong.empty())
      out.refuse(wrong + ". The earlier keys stay in use");
    else if (s.has_jwt())
      out.tell("JWT: the keys were read again");
  }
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

} // namespace quorumd::daemon
