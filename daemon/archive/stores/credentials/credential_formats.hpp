#pragma once

#include "daemon/archive/stores/aws_settings.hpp"
#include "daemon/archive/stores/credentials/credential_source.hpp"

/// Each function returns nothing unless the credentials are complete, and fit into headers.
namespace quorumd::archive {

[[nodiscard]] std::optional<s3_credentials> credentials_in_variables(const aws_settings& settings);
[[nodiscard]] std::optional<s3_credentials> credentials_in_profile(const aws_settings& settings);
/// Reads the JSON of a `credential_process`.
[[nodiscard]] std::optional<s3_credentials> credentials_of_process(const std::string& output);
/// Reads the JSON of a container's endpoint, or of the instance metadata service.
[[nodiscard]] std::optional<s3_credentials> credentials_of_endpoint(const std::string& body);
/// Reads the XML of AssumeRoleWithWebIdentity.
[[nodiscard]] std::optional<s3_credentials> credentials_of_sts(const std::string& body);

} // namespace quorumd::archive
