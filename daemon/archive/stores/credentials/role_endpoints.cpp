#include "daemon/archive/stores/credentials/role_endpoints.hpp"

#include "daemon/archive/stores/aws_error.hpp"
#include "daemon/archive/stores/credentials/credential_formats.hpp"
#include "wire/uri/uri.hpp"

#include <absl/strings/ascii.h>
#include <algorithm>
#include <format>

namespace quorumd::archive {

namespace {

constexpr const char* sts_name = "STS";
constexpr const char* container_name = "the container's credential endpoint";
constexpr const char* metadata_name = "the instance metadata service";

failure no_credentials_from(const char* service, const std::string& why,
                            std::optional<http_refusal> refusal = std::nullopt) {
  return unavailable(std::format("no credentials from {}: {}", service, why), std::move(refusal));
}

/// Renewals are rare, so the server would close an idle connection before the next one.
coro::task<result<http_response>> exchange_and_close(http_client* server, http_request r) {
  r.headers["connection"] = "close";
  return server->exchange(std::move(r));
}

/// The body of a refusal may have secrets in any form, so an error shows only the status.
result<std::string> body_from(const char* service, const result<http_response>& answer) {
  if (!answer) return no_credentials_from(service, answer.error().text, answer.error().refusal);
  if (answer->status != 200)
    return no_credentials_from(service, std::format("status {}", answer->status),
                               http_refusal{answer->status, "", answer->retry_after});
  return answer->body;
}

result<s3_credentials> credentials_from(const char* service, const result<http_response>& answer,
                                        std::optional<s3_credentials> (*parse)(const std::string&)) {
  const auto body = body_from(service, answer);
  if (!body) return body.error();
  const auto found = parse(*body);
  if (!found) return no_credentials_from(service, "its response is malformed");
  return *found;
}

} // namespace

coro::task<result<s3_credentials>> web_identity_role::get() {
  const auto token = co_await files_.read_token(settings_.token_file);
  if (!token) co_return token.error();
  const std::string form = query_text({{"Action", "AssumeRoleWithWebIdentity"},
                                       {"Version", "2011-06-15"},
                                       {"RoleArn", settings_.role},
                                       {"RoleSessionName", settings_.session},
                                       {"WebIdentityToken", *token}});
  const http_request r{"POST", sts_->url().path, {{"content-type", "application/x-www-form-urlencoded"}}, form};
  const auto answer = co_await exchange_and_close(sts_.get(), r);
  if (answer && answer->status != 200)
    if (const aws_error error = aws_error::in(*answer, *token); !error.code.empty())
      co_return no_credentials_from(sts_name, error.text,
                                    http_refusal{answer->status, error.code, answer->retry_after});
  co_return credentials_from(sts_name, answer, credentials_of_sts);
}

coro::task<result<s3_credentials>> container_role::get() {
  result<std::string> token = settings_.token;
  if (!settings_.token_file.empty()) token = co_await files_.read_token(settings_.token_file);
  if (!token) co_return token.error();
  if (std::ranges::any_of(*token, absl::ascii_iscntrl))
    co_return misused("the container's authorization token must be one line");
  http_request r{"GET", agent_->url().path, {{"accept", "application/json"}}};
  if (!token->empty()) r.headers["authorization"] = *token;
  const auto answer = co_await exchange_and_close(agent_.get(), std::move(r));
  co_return credentials_from(container_name, answer, credentials_of_endpoint);
}

coro::task<result<std::string>> instance_role::ask_for_word(http_request r) {
  constexpr std::size_t word_bytes_max = 4096;
  const auto answer = co_await exchange_and_close(metadata_.get(), std::move(r));
  const auto body = body_from(metadata_name, answer);
  if (!body) co_return body.error();
  std::string word(absl::StripAsciiWhitespace(*body));
  if (word.empty() || word.size() > word_bytes_max || !is_one_word(word))
    co_return no_credentials_from(metadata_name, "its response is malformed");
  co_return word;
}

coro::task<result<s3_credentials>> instance_role::get() {
  const http_request session{"PUT", "/latest/api/token", {{"x-aws-ec2-metadata-token-ttl-seconds", "300"}}};
  const auto token = co_await ask_for_word(session);
  if (!token) co_return token.error();
  http_request r{"GET", "/latest/meta-data/iam/security-credentials/", {{"x-aws-ec2-metadata-token", *token}}};
  const auto role = co_await ask_for_word(r);
  if (!role) co_return role.error();
  r.target += uri::encoded(*role, "-._+=,@"); // the characters of a role's name
  const auto answer = co_await exchange_and_close(metadata_.get(), std::move(r));
  co_return credentials_from(metadata_name, answer, credentials_of_endpoint);
}

} // namespace quorumd::archive
