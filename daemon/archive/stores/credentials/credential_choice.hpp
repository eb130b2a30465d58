#pragma once

#include "daemon/archive/stores/credentials/credential_source.hpp"
#include "daemon/archive/stores/s3_account.hpp"

#include <variant>

namespace quorumd::archive {

struct from_variables {
  s3_credentials keys;
};
struct from_profile {};
struct from_process {
  std::string command;
};
struct from_web_identity {
  http_route sts;
  std::string role;
  std::string session;
  std::string token_file;
};
struct from_container {
  http_route endpoint;
  std::string token;
  std::string token_file; ///< overrides `token`
};
struct from_instance {
  http_route endpoint;
};

using credential_choice =
    std::variant<from_variables, from_profile, from_process, from_web_identity, from_container, from_instance>;

/// Chooses the one source of credentials. A source that is configured wrongly is an error, because the next one may
/// give another identity.
[[nodiscard]] result<credential_choice> choose_credentials(const aws_settings& settings, const s3_location& store);

} // namespace quorumd::archive
