#include "daemon/cli/framework/access/target.hpp"

#include "config/config.hpp"
#include "config/exit_codes.hpp"
#include "config/variables.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/client/endpoint_list.hpp"

#include <cstdlib>
#include <filesystem>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

std::string mistake_in(std::string_view endpoint) {
  if (endpoint.empty()) return "an endpoint is empty. Expected HOST:PORT, or several with commas between";
  if (endpoint.starts_with("unix:") || endpoint.starts_with('/'))
    return std::format("for an admin socket, use --socket PATH instead of {}", shown(endpoint));
  if (const auto scheme = endpoint.find("://"); scheme != std::string_view::npos && !endpoint.starts_with("http"))
    return std::format("{} is not supported. Expected HOST:PORT", shown(endpoint.substr(0, scheme + 3)));
  return std::format("expected HOST:PORT, or several with commas between, and got {}", shown(endpoint));
}

bool is_yes(std::string_view text) {
  return text == "1" || text == "true" || text == "yes";
}

/// The option's value, else the variable's.
std::string value_of(const invocation& in, std::string_view option, const char* variable) {
  return in.has(option) ? in.text(option) : std::string(variable == nullptr ? "" : variable);
}

std::string variable_or_empty(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::filesystem::path contexts_file() {
  const std::filesystem::path home = variable_or_empty("HOME");
  const std::filesystem::path xdg = variable_or_empty("XDG_CONFIG_HOME");
  return (xdg.empty() ? "/" / home / ".config" : xdg) / "quorumd/client.yaml";
}

} // namespace

result<std::vector<client::client_endpoint>> parse_endpoints(std::string_view list, std::string_view source) {
  client::endpoint_list read = client::parse_endpoint_list(list);
  if (read.wrong) return usage(std::format("{}: {}", source, mistake_in(*read.wrong)));
  return std::move(read.endpoints);
}

result<std::vector<client::client_endpoint>> find_endpoints(const invocation& in, const endpoint_variables& variables,
                                                            bool socket_exists) {
  if (in.has("endpoint")) return parse_endpoints(in.text("endpoint"), "--endpoint");
  if (in.has("socket")) {
    const std::string path = in.text("socket");
    if (path.empty()) return usage("--socket expects a path, and it is empty");
    return std::vector<client::client_endpoint>{{{}, path}};
  }
  const auto value = [](const char* variable) { return config::variable_value(variable == nullptr ? "" : variable); };
  const std::string_view one = value(variables.one);
  const std::string_view many = value(variables.many);
  if (!one.empty() && !many.empty() && one != many)
    return usage(
        std::format("{} and {} have different values. Unset one of them", endpoint_variable, endpoints_variable));
  if (!one.empty()) return parse_endpoints(one, endpoint_variable);
  if (!many.empty()) return parse_endpoints(many, endpoints_variable);
  if (socket_exists) return std::vector<client::client_endpoint>{{{}, default_socket}};
  return parse_endpoints(default_endpoint, "the default");
}

std::string endpoint_list(const invocation& in, const endpoint_variables& variables) {
  if (in.has("endpoint")) return in.text("endpoint");
  if (in.has("socket")) return {};
  if (variables.one != nullptr && *variables.one != '\0') return variables.one;
  return variables.many == nullptr ? "" : variables.many;
}

bool names_no_endpoint(const invocation& in, const endpoint_variables& variables) {
  return !in.has("socket") && endpoint_list(in, variables).empty();
}

result<std::shared_ptr<const tls::live_context>> find_tls(const invocation& in, const tls_variables& variables,
                                                          std::string_view endpoints, const char* protocol) {
  const bool https = endpoints.contains("https://");
  const bool http = endpoints.contains("http://");
  if (https && http)
    return usage("some endpoints are https:// and others http://: one command uses TLS for all of them or for none");
  tls::context_options o;
  o.authorities = value_of(in, "cacert", variables.cacert);
  o.certificate = value_of(in, "cert", variables.cert);
  o.key = value_of(in, "key", variables.key);
  const bool insecure = in.has("insecure-skip-verify") ||
                        (!in.is_off("insecure-skip-verify") && variables.insecure_skip_verify != nullptr &&
                         is_yes(variables.insecure_skip_verify));
  if (o.certificate.empty() != o.key.empty())
    return usage(std::format("--cert and --key belong together: {} (or its variable) is missing",
                             o.key.empty() ? "--key" : "--cert"));
  const bool wanted = https || insecure || !o.authorities.empty() || !o.certificate.empty();
  if (http || !wanted) return std::shared_ptr<const tls::live_context>();
  o.peer_certificate = insecure ? tls::demand::off : tls::demand::required;
  o.protocols = {protocol};
  auto read = tls::context::load(o);
  if (!read) return usage(std::format("TLS: {}", read.error().what()));
  return std::shared_ptr<const tls::live_context>(std::make_shared<tls::live_context>(std::move(*read)));
}

result<config::client_contexts> read_contexts() {
  const std::filesystem::path file = contexts_file();
  const auto text = config::read_text(file);
  auto all = text ? config::parse_contexts(*text, file, variable_or_empty("HOME")) : text.error();
  if (!all) return error(config::exit_code::configuration, all.error().list().front().text());
  return std::move(*all);
}

result<invocation> with_context(invocation in, remarks say) {
  namespace fs = std::filesystem;
  const fs::path file = contexts_file();
  const bool has_target = in.has("endpoint") || in.has("socket");
  const bool has_variable = !(variable_or_empty(endpoint_variable) + variable_or_empty(endpoints_variable)).empty();
  std::string name = in.text("context", variable_or_empty("QUORUMD_CONTEXT"));
  std::error_code unreadable;
  if (name.empty() && (has_target || has_variable || !fs::exists(file, unreadable))) return in;

  const auto all = read_contexts();
  if (!all) return all.error();
  if (name.empty()) name = all->by_default;
  if (name.empty()) return in;
  if (!all->named.contains(name)) {
    std::string known;
    for (const auto& each : all->named) known += (known.empty() ? ". It has " : ", ") + each.first;
    return usage(std::format("{} has no context {}{}", file.string(), shown(name), known));
  }
  config::client_contexts::options options = all->named.at(name);
  if (say == remarks::all && options.contains("password") &&
      (fs::status(file, unreadable).permissions() & fs::perms::others_read) != fs::perms::none)
    remark(std::format("every user can read the password in {}. Run chmod 600 on it", file.string()));
  if (in.has("user") || in.has("jwt") || in.has("jwt-file"))
    std::erase_if(options, [](const auto& o) { return o.first == "user" || o.first == "password"; });
  if (has_target) std::erase_if(options, [](const auto& o) { return o.first == "endpoint" || o.first == "socket"; });
  for (const auto& [option, value] : options) in.add_default(option, value);
  return in;
}

} // namespace quorumd::cli
