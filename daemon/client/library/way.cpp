#include "daemon/client/library/way.hpp"

#include "daemon/client/endpoint_list.hpp"

#include <algorithm>
#include <format>
#include <functional>
#include <utility>

namespace quorumd::library {
namespace {

void demand(bool holds, const std::string& otherwise) {
  if (!holds) throw v1::error(v1::errc::invalid, otherwise);
}

std::shared_ptr<const tls::live_context> tls_of(const v1::options& o) {
  if (!o.endpoints.contains("https://") && (o.ca_file + o.cert_file + o.key_file).empty()) return nullptr;
  demand(!o.endpoints.contains("http://"), "an endpoint is http://, but other options ask for TLS");
  demand(o.cert_file.empty() == o.key_file.empty(), "cert_file and key_file belong together");
  tls::context_options files;
  files.authorities = o.ca_file;
  files.certificate = o.cert_file;
  files.key = o.key_file;
  files.peer_certificate = tls::demand::required;
  files.protocols = {tls::native_protocol};
  auto read = tls::context::load(files);
  demand(read.has_value(), read.error().what());
  return std::make_shared<tls::live_context>(std::move(*read));
}

} // namespace

void check_jwt(const std::string& jwt, const std::string& user) {
  demand(user.empty(), "set either a user or a JWT");
  demand(!jwt.empty() && jwt.size() <= wire::text_bytes_max, "a JWT has 1 to 4,096 bytes");
}

way way_of(const v1::options& o, const std::string& keyspace) {
  if (const auto flaw = client::objection_to_selecting(keyspace)) throw v1::error(v1::errc::invalid, flaw->message());
  client::endpoint_list list = client::parse_endpoint_list(o.endpoints);
  demand(!list.wrong, std::format("expected the endpoints as HOST:PORT, with commas between, and got '{}'",
                                  list.wrong.value_or("")));
  demand(o.timeout.count() > 0, "the timeout must be positive");
  if (!o.jwt.empty()) check_jwt(o.jwt, o.user);
  demand(std::max(o.user.size(), o.password.size()) <= 4096, "a user or a password is too long");
  demand(o.password.empty() || !o.user.empty(), "a password needs a user");
  const auto jwt = std::make_shared<std::string>(o.jwt);
  std::function<std::string()> token;
  if (o.user.empty()) token = [jwt] { return *jwt; };
  return {.options = {.endpoints = std::move(list.endpoints),
                      .software = "libquorumd " QUORUMD_VERSION,
                      .user = o.user,
                      .password = o.password,
                      .token = std::move(token),
                      .keyspace = keyspace,
                      .patient = true,
                      .lasting = true},
          .tls = tls_of(o),
          .timeout = std::min<std::chrono::milliseconds>(o.timeout, std::chrono::days(30)),
          .jwt = jwt};
}

} // namespace quorumd::library
