#include "daemon/cli/framework/target.hpp"

#include "config/config.hpp"
#include "config/variables.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/client/endpoint_list.hpp"

#include <utility>

namespace quorumd::cli {
namespace {

std::string mistake_in(std::string_view endpoint) {
  if (endpoint.empty()) return "an endpoint is empty. Expected HOST:PORT, or several with commas between";
  if (endpoint.starts_with("unix:") || endpoint.starts_with('/'))
    return "for an admin socket, use --socket PATH instead of " + shown(endpoint);
  if (const auto scheme = endpoint.find("://"); scheme != std::string_view::npos && !endpoint.starts_with("http"))
    return shown(endpoint.substr(0, scheme + 3)) + " is not supported. Expected HOST:PORT";
  return "expected HOST:PORT, or several with commas between, and got " + shown(endpoint);
}

} // namespace

result<std::vector<client::client_endpoint>> parse_endpoints(std::string_view list, std::string_view source) {
  client::endpoint_list read = client::parse_endpoint_list(list);
  if (read.wrong) return usage(std::string(source) + ": " + mistake_in(*read.wrong));
  return std::move(read.endpoints);
}

result<std::vector<client::client_endpoint>> find_endpoints(const invocation& in, const endpoint_variables& variables,
                                                            bool socket_exists) {
  if (in.has("endpoint")) return parse_endpoints(in.text("endpoint"), "--endpoint");
  if (in.has("socket")) {
    const std::string path = in.text("socket");
    if (path.empty() || path.size() > config::socket_path_max)
      return usage("--socket expects a path of 1 to " + std::to_string(config::socket_path_max) + " bytes and got " +
                   shown(path));
    return std::vector<client::client_endpoint>{{{}, path}};
  }
  const auto value = [](const char* variable) { return config::variable_value(variable == nullptr ? "" : variable); };
  const std::string_view one = value(variables.one);
  const std::string_view many = value(variables.many);
  if (!one.empty() && !many.empty() && one != many)
    return usage(std::string(endpoint_variable) + " and " + endpoints_variable +
                 " have different values. Unset one of them");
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

} // namespace quorumd::cli
