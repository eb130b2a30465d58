#pragma once

#include "daemon/archive/stores/credentials/credential_choice.hpp"
#include "daemon/archive/stores/credentials/credential_files.hpp"

/// The services that give a role's temporary credentials over HTTP. Each get() makes one attempt.
namespace quorumd::archive {

/// Exchanges an OpenID Connect token at STS, as pods with a service account's role do.
class web_identity_role final : public credential_source {
 public:
  web_identity_role(coro::loop& loop, std::unique_ptr<http_client> sts, from_web_identity settings)
      : sts_(std::move(sts))
      , settings_(std::move(settings))
      , files_(loop) {}
  coro::task<result<s3_credentials>> get() override;

 private:
  const std::unique_ptr<http_client> sts_;
  const from_web_identity settings_;
  credential_files files_;
};

/// Asks the agent of ECS, or of EKS Pod Identity.
class container_role final : public credential_source {
 public:
  container_role(coro::loop& loop, std::unique_ptr<http_client> agent, from_container settings)
      : agent_(std::move(agent))
      , settings_(std::move(settings))
      , files_(loop) {}
  coro::task<result<s3_credentials>> get() override;

 private:
  const std::unique_ptr<http_client> agent_;
  const from_container settings_;
  credential_files files_;
};

/// Asks EC2's instance metadata service, always with a session token (IMDSv2).
class instance_role final : public credential_source {
 public:
  explicit instance_role(std::unique_ptr<http_client> metadata)
      : metadata_(std::move(metadata)) {}
  coro::task<result<s3_credentials>> get() override;

 private:
  /// Returns the response's body, which must be one word.
  [[nodiscard]] coro::task<result<std::string>> ask_for_word(http_request r);

  const std::unique_ptr<http_client> metadata_;
};

} // namespace quorumd::archive
