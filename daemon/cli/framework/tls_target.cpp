#include "daemon/cli/framework/tls_target.hpp"

#include <utility>

namespace quorumd::cli {
namespace {

bool is_yes(std::string_view text) {
  return text == "1" || text == "true" || text == "yes";
}

/// The option's value, else the variable's.
std::string value_of(const invocation& in, std::string_view option, const char* variable) {
  return in.has(option) ? in.text(option) : std::string(variable == nullptr ? "" : variable);
}

} // namespace

result<std::shared_ptr<const tls::live_context>> find_tls(const invocation& in, const tls_variables& variables,
                                                          std::string_view endpoints, const char* protocol) {
  const bool https = endpoints.find("https://") != std::string_view::npos;
  const bool http = endpoints.find("http://") != std::string_view::npos;
  if (https && http)
    return usage("some endpoints are https:// and others http://: one command uses TLS for all of them or for none");
  tls::context_options o;
  o.authorities = value_of(in, "cacert", variables.cacert);
  o.certificate = value_of(in, "cert", variables.cert);
  o.key = value_of(in, "key", variables.key);
  const bool insecure = in.has("insecure-skip-verify") ||
                        (variables.insecure_skip_verify != nullptr && is_yes(variables.insecure_skip_verify));
  if (o.certificate.empty() != o.key.empty())
    return usage("--cert and --key belong together: " + std::string(o.key.empty() ? "--key" : "--cert") +
                 " (or its variable) is missing");
  const bool wanted = https || insecure || !o.authorities.empty() || !o.certificate.empty();
  if (http || !wanted) return std::shared_ptr<const tls::live_context>();
  o.peer_certificate = insecure ? tls::demand::off : tls::demand::required;
  o.protocols = {protocol};
  auto read = tls::context::load(o);
  if (!read) return usage("TLS: " + read.error().what());
  return std::shared_ptr<const tls::live_context>(std::make_shared<tls::live_context>(std::move(*read)));
}

} // namespace quorumd::cli
