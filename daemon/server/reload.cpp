#include "daemon/server/reload.hpp"

#include "config/keys.hpp"
#include "daemon/telemetry/logging.hpp"

#include <format>
#include <utility>

namespace quorumd::daemon {
namespace {

/// Applies the key's new value if it can change without a restart.
bool take(const std::string& path, config::settings& current, const config::settings& fresh, reloaded& out) {
  if (path == "log.level") {
    current.log.level = fresh.log.level;
  } else if (path == "shutdown.grace") {
    current.shutdown = fresh.shutdown;
  } else if (path == "admin.users" || path == "admin.groups") {
    current.admin = fresh.admin;
    out.admins = true;
  } else if (path.starts_with("link.")) {
    current.link = fresh.link;
  } else if (path.starts_with("auth.jwt_")) {
    current.auth.jwt_method = fresh.auth.jwt_method;
    current.auth.jwt_signing_key = fresh.auth.jwt_signing_key;
    current.auth.jwt_keys = fresh.auth.jwt_keys;
    current.auth.jwt_jwks_file = fresh.auth.jwt_jwks_file;
    current.auth.jwt_user_claims = fresh.auth.jwt_user_claims;
    current.auth.jwt_audiences = fresh.auth.jwt_audiences;
    current.auth.jwt_issuers = fresh.auth.jwt_issuers;
    current.auth.jwt_check_revision = fresh.auth.jwt_check_revision;
  } else if (path.starts_with("tls.") && path != "tls.clients" && path != "tls.members" && path != "tls.metrics" &&
             path != "tls.members_by_host" && path != "tls.members_by_url" && path != "tls.trust_unknown_members") {
    const config::tls_settings before = std::exchange(current.tls, fresh.tls);
    current.tls.clients = before.clients;
    current.tls.members = before.members;
    current.tls.metrics = before.metrics;
    current.tls.members_by_host = before.members_by_host;
    current.tls.members_by_url = before.members_by_url;
    current.tls.trust_unknown_members = before.trust_unknown_members;
  } else {
    return false;
  }
  return true;
}

/// Whether the key is a setting of the cluster. The configuration only gives its initial value.
bool is_of_the_cluster(const std::string& path) {
  return path == "history.keep_revisions" || path == "history.bytes_max" || path == "history.keep_for" ||
         path == "storage.quota_bytes";
}

} // namespace

void reloaded::tell(const std::string& line) {
  telemetry::info("reload", "reload: {detail}", line);
  report += line + "\n";
}
void reloaded::warn(const std::string& line) {
  telemetry::warn("reload", "reload: {detail}", line);
  report += line + "\n";
}
void reloaded::refuse(const std::string& line) {
  telemetry::error("reload_refused", "reload: {error}", line);
  report += line + "\n";
  refused = true;
}

reloaded reload(config::settings& current, const reread& again) {
  reloaded out;
  const auto fresh = again();
  if (fresh.has_error()) {
    for (const config::mistake& m : fresh.error().list()) out.refuse(m.text());
    out.refuse("the configuration has mistakes, so nothing changes");
    return out;
  }
  const auto changes = config::changed_keys(current, *fresh);
  for (const config::key_change& c : changes) {
    if (take(c.path, current, *fresh, out))
      out.tell(std::format("{} is now {} instead of {}", c.path, c.after, c.before));
    else if (is_of_the_cluster(c.path))
      out.warn(std::format("{} is a setting of the cluster. To change it, run 'quorumd settings {}={}'", c.path, c.path,
                           c.after));
    else
      out.warn(std::format("{} stays {} until a restart. Then it becomes {}", c.path, c.before, c.after));
  }
  if (changes.empty()) out.tell("the configuration has not changed");
  return out;
}

} // namespace quorumd::daemon
