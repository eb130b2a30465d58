#include "daemon/server/jwt_files.hpp"

#include "config/phrases/phrases.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/telemetry/logging.hpp"

#include <format>

namespace quorumd::daemon {
namespace {

api::jwt_keys::options jwt_options_of(const config::auth_settings& s) {
  return {.method = s.jwt_method,
          .signing_key = s.jwt_signing_key.string(),
          .more_keys = s.jwt_keys,
          .jwks_file = s.jwt_jwks_file.string(),
          .user_claims = s.jwt_user_claims,
          .audiences = s.jwt_audiences,
          .issuers = s.jwt_issuers,
          .checks_revision = s.jwt_check_revision};
}

std::vector<std::string> key_files_of(const api::jwt_keys::options& o) {
  std::vector<std::string> paths = o.more_keys;
  paths.insert(paths.begin(), o.signing_key);
  paths.push_back(o.jwks_file);
  std::erase(paths, "");
  return paths;
}

} // namespace

std::string jwt_files::open(const config::auth_settings& s) {
  const api::jwt_keys::options wanted = jwt_options_of(s);
  files_.watch(key_files_of(wanted));
  const auto made = api::jwt_keys::load(wanted);
  if (!made) return std::format("JWT: {}", made.error().what());
  keys_.replace(s.has_jwt() ? *made : nullptr);
  for (const std::string& warning : (*made)->warnings()) telemetry::warn("jwt_keys", "JWT: {detail}", warning);
  return {};
}

/// If the new settings cannot be used, the earlier ones stay as a whole. Their files are still read and watched,
/// because an issuer may withdraw a key meanwhile.
void jwt_files::reload(const config::auth_settings& s, reloaded& out) {
  const api::jwt_keys::options wanted = jwt_options_of(s);
  const std::shared_ptr<const api::jwt_keys> earlier = keys_.current();
  const std::vector<std::string> earlier_files =
      earlier ? key_files_of(earlier->loaded_with()) : std::vector<std::string>();
  std::vector<std::string> watched = key_files_of(wanted);
  watched.append_range(earlier_files);
  files_.watch(watched);

  api::jwt_keys::reading read = api::jwt_keys::load_over(earlier.get(), wanted);
  if (read.keys) {
    keys_.replace(s.has_jwt() ? read.keys : nullptr);
    if (s.has_jwt() && read.errors.empty()) out.tell("JWT: the keys were read again");
  } else {
    for (const std::string& why : read.errors) out.refuse(std::format("JWT: {}", why));
    out.refuse(std::format(
        "JWT: none of the new settings is in force{}",
        earlier ? std::format(". The earlier keys stay in use, from {}", phrases::listed(earlier_files)) : ""));
    if (!earlier) return;
    read = api::jwt_keys::load_over(earlier.get(), earlier->loaded_with());
    QUORUMD_INVARIANT(read.keys != nullptr, "with the same settings, every broken file has keys to keep");
    keys_.replace(read.keys);
  }
  for (const std::string& why : read.errors)
    out.refuse(std::format("JWT: {}. The earlier keys stay in use for that file", why));
  for (const std::string& warning : read.keys->warnings()) out.warn(std::format("JWT: {}", warning));
}

tls::loaded<std::vector<std::string>> check_jwks_file(const config::auth_settings& s) {
  if (s.jwt_jwks_file.empty()) return std::vector<std::string>();
  const auto set = api::jwks::load(s.jwt_jwks_file.string());
  if (!set) return set.error();
  return set->warnings();
}

} // namespace quorumd::daemon
