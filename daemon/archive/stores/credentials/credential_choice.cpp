#include "daemon/archive/stores/credentials/credential_choice.hpp"

#include "daemon/archive/stores/credentials/credential_formats.hpp"
#include "daemon/archive/stores/proxy_choice.hpp"

#include <absl/strings/ascii.h>

#include <format>

namespace quorumd::archive {

namespace {

failure lack_of_credentials() {
  return misused(
      "S3 needs credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them or a credential_process "
      "under the profile AWS_PROFILE (default: default) in a readable AWS_SHARED_CREDENTIALS_FILE (default: "
      "~/.aws/credentials). For the role of an EC2 instance, set QUORUMD_S3_INSTANCE_PROFILE=true");
}

failure unsupported_in_profile(const std::string& what) {
  return misused(std::format("quorumd does not support {}. Use a second profile with: credential_process = aws "
                             "configure export-credentials --profile NAME --format process",
                             what));
}

result<credential_choice> choose_instance(const aws_settings& settings) {
  if (absl::AsciiStrToLower(settings.variable("AWS_EC2_METADATA_DISABLED")) == "true")
    return misused("QUORUMD_S3_INSTANCE_PROFILE and AWS_EC2_METADATA_DISABLED exclude each other");
  const auto url =
      parse_http_url(first_given({settings.variable("AWS_EC2_METADATA_SERVICE_ENDPOINT"),
                                  settings.in_profile("ec2_metadata_service_endpoint"), "http://169.254.169.254"}),
                     coro::scheme::plain);
  if (!url || url->path != "/") return misused("AWS_EC2_METADATA_SERVICE_ENDPOINT must be http://HOST[:PORT]");
  return credential_choice(from_instance{{*url}});
}

result<credential_choice> choose_web_identity(const aws_settings& settings, const s3_location& store,
                                              const std::string& token_file) {
  const std::string role = first_given({settings.variable("AWS_ROLE_ARN"), settings.in_profile("role_arn")});
  if (role.empty()) return misused("a web identity token needs a role. Set AWS_ROLE_ARN, or role_arn in the profile");
  const auto url =
      parse_http_url(first_given({settings.variable("AWS_ENDPOINT_URL_STS"), settings.variable("AWS_ENDPOINT_URL"),
                                  settings.in_profile("endpoint_url"), aws_host("sts", store.region)}),
                     coro::scheme::tls);
  if (!url) return misused("AWS_ENDPOINT_URL_STS must be https://HOST[:PORT] or http://HOST[:PORT]");
  const auto proxy = choose_proxy(url->server, settings);
  if (!proxy) return proxy.error();
  const std::string session =
      first_given({settings.variable("AWS_ROLE_SESSION_NAME"), settings.in_profile("role_session_name"), "quorumd"});
  return credential_choice(from_web_identity{{*url, *proxy, store.route.authorities}, role, session, token_file});
}

result<credential_choice> choose_container(const aws_settings& settings, const std::string& relative,
                                           const std::string& full) {
  const std::string ecs_host = "169.254.170.2";
  if (!relative.empty() && !relative.starts_with('/'))
    return misused("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with a slash");
  const auto url = parse_http_url(relative.empty() ? full : "http://" + ecs_host + relative, coro::scheme::tls);
  // The token and the credentials must not cross a network in plain text. The last two addresses are those of EKS.
  const auto is_local = [&](const std::string& host) {
    return is_loopback_host(host) || host == ecs_host || host == "169.254.170.23" || host == "fd00:ec2::23";
  };
  if (!url || (url->server.scheme == coro::scheme::plain && !is_local(url->server.host)))
    return misused("the container's credential endpoint must be a URL with https, or with http on loopback or at the "
                   "address of ECS or EKS. Check AWS_CONTAINER_CREDENTIALS_FULL_URI");
  return credential_choice(from_container{{.url = *url, .authorities = settings.variable("AWS_CA_BUNDLE")},
                                          settings.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"),
                                          settings.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")});
}

} // namespace

result<credential_choice> choose_credentials(const aws_settings& settings, const s3_location& store) {
  const std::string instance = first_given({settings.variable("QUORUMD_S3_INSTANCE_PROFILE"), "false"});
  if (instance == "true") return choose_instance(settings);
  if (instance != "false") return misused("QUORUMD_S3_INSTANCE_PROFILE must be true or false");

  if (const auto keys = credentials_in_variables(settings)) return credential_choice(from_variables{*keys});
  if (!(settings.variable("AWS_ACCESS_KEY_ID") + settings.variable("AWS_SECRET_ACCESS_KEY")).empty())
    return lack_of_credentials();

  const std::string profile = first_given({settings.variable("AWS_PROFILE"), "default"});
  if (profile != "default" && !settings.has_profile)
    return misused(
        std::format("AWS_PROFILE names the profile '{}', but no readable file has it. Check the name, AWS_CONFIG_FILE "
                    "(default: ~/.aws/config) and AWS_SHARED_CREDENTIALS_FILE (default: ~/.aws/credentials)",
                    profile));
  const std::string token_file =
      first_given({settings.variable("AWS_WEB_IDENTITY_TOKEN_FILE"), settings.in_profile("web_identity_token_file")});
  if (!settings.in_profile("role_arn").empty()) {
    if (!settings.in_profile("source_profile").empty()) return unsupported_in_profile("role_arn with source_profile");
    if (token_file.empty()) return unsupported_in_profile("role_arn without a web identity token");
    return choose_web_identity(settings, store, token_file);
  }
  if (credentials_in_profile(settings)) return credential_choice(from_profile{});
  if (!(settings.in_profile("aws_access_key_id") + settings.in_profile("aws_secret_access_key")).empty())
    return lack_of_credentials();

  for (const char* const unsupported : {"source_profile", "credential_source", "sso_session", "sso_start_url"})
    if (!settings.in_profile(unsupported).empty() && settings.in_profile("credential_process").empty())
      return unsupported_in_profile(unsupported);
  if (!token_file.empty()) return choose_web_identity(settings, store, token_file);
  if (const std::string command = settings.in_profile("credential_process"); !command.empty())
    return credential_choice(from_process{command});
  const std::string relative = settings.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const std::string full = settings.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (!relative.empty() || !full.empty()) return choose_container(settings, relative, full);
  return lack_of_credentials();
}

} // namespace quorumd::archive
