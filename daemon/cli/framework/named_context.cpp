#include "daemon/cli/framework/named_context.hpp"

#include "config/client_contexts.hpp"
#include "config/exit_codes.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/target.hpp"
#include "daemon/cli/framework/terminal.hpp"

#include <cstdlib>
#include <filesystem>

namespace quorumd::cli {
namespace {

std::string variable_or_empty(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

} // namespace

result<invocation> with_context(invocation in, remarks say) {
  namespace fs = std::filesystem;
  const fs::path home = variable_or_empty("HOME");
  const fs::path xdg = variable_or_empty("XDG_CONFIG_HOME");
  const fs::path file = (xdg.empty() ? "/" / home / ".config" : xdg) / "quorumd/client.yaml";
  const bool has_target = in.has("endpoint") || in.has("socket");
  const bool has_variable = !(variable_or_empty(endpoint_variable) + variable_or_empty(endpoints_variable)).empty();
  std::string name = in.text("context", variable_or_empty("QUORUMD_CONTEXT"));
  std::error_code unreadable;
  if (name.empty() && (has_target || has_variable || !fs::exists(file, unreadable))) return in;

  const auto text = config::read_text(file);
  const auto all = text ? config::parse_contexts(*text, file, home) : text.error();
  if (!all) return error(config::exit_code::configuration, all.error().list().front().text());
  if (name.empty()) name = all->by_default;
  if (name.empty()) return in;
  if (!all->named.contains(name)) {
    std::string known;
    for (const auto& each : all->named) known += (known.empty() ? ". It has " : ", ") + each.first;
    return usage(file.string() + " has no context " + shown(name) + known);
  }
  config::client_contexts::options options = all->named.at(name);
  if (say == remarks::all && options.contains("password") &&
      (fs::status(file, unreadable).permissions() & fs::perms::others_read) != fs::perms::none)
    remark("every user can read the password in " + file.string() + ". Run chmod 600 on it");
  if (in.has("user") || in.has("jwt") || in.has("jwt-file"))
    std::erase_if(options, [](const auto& o) { return o.first == "user" || o.first == "password"; });
  if (has_target) std::erase_if(options, [](const auto& o) { return o.first == "endpoint" || o.first == "socket"; });
  for (const auto& [option, value] : options) in.add_default(option, value);
  return in;
}

} // namespace quorumd::cli
