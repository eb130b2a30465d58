#include "daemon/archive/stores/credentials/credential_formats.hpp"

#include "daemon/archive/stores/http_url.hpp"
#include "daemon/archive/stores/xml.hpp"

#include <absl/time/time.h>
#include <algorithm>
#include <boost/json/parse.hpp>

namespace quorumd::archive {

namespace {

/// `expiration` is empty, or in the form of RFC 3339.
std::optional<s3_credentials> valid_credentials(s3_credentials c, const std::string& expiration = "") {
  if (c.id.empty() || c.secret.empty() || !is_one_word(c.id + c.token)) return std::nullopt;
  if (expiration.empty()) return c;
  absl::Time end;
  if (!absl::ParseTime(absl::RFC3339_full, expiration, &end, nullptr)) return std::nullopt;
  c.expires_ms = std::max<std::int64_t>(0, absl::ToUnixMillis(end));
  return c;
}

boost::json::object json_object_in(const std::string& text) {
  boost::system::error_code failed;
  const boost::json::value parsed = boost::json::parse(text, failed);
  return parsed.is_object() ? parsed.get_object() : boost::json::object();
}

std::optional<s3_credentials> credentials_in_json(const boost::json::object& fields, const char* token_name) {
  bool has_wrong_type = false;
  const auto text = [&](const char* name) {
    const boost::json::value* const value = fields.if_contains(name);
    if (value != nullptr && value->is_string()) return std::string(value->get_string().subview());
    has_wrong_type |= value != nullptr && !value->is_null();
    return std::string();
  };
  auto found = valid_credentials({text("AccessKeyId"), text("SecretAccessKey"), text(token_name)}, text("Expiration"));
  return has_wrong_type ? std::nullopt : found;
}

} // namespace

std::optional<s3_credentials> credentials_in_variables(const aws_settings& settings) {
  return valid_credentials({settings.variable("AWS_ACCESS_KEY_ID"), settings.variable("AWS_SECRET_ACCESS_KEY"),
                            settings.variable("AWS_SESSION_TOKEN")});
}

std::optional<s3_credentials> credentials_in_profile(const aws_settings& settings) {
  return valid_credentials({settings.in_profile("aws_access_key_id"), settings.in_profile("aws_secret_access_key"),
                            settings.in_profile("aws_session_token")});
}

std::optional<s3_credentials> credentials_of_process(const std::string& output) {
  const boost::json::object fields = json_object_in(output);
  const boost::json::value* const version = fields.if_contains("Version");
  if (version == nullptr || *version != 1) return std::nullopt;
  return credentials_in_json(fields, "SessionToken");
}

std::optional<s3_credentials> credentials_of_endpoint(const std::string& body) {
  return credentials_in_json(json_object_in(body), "Token");
}

std::optional<s3_credentials> credentials_of_sts(const std::string& body) {
  const xml_element root = parse_xml(body).value_or(xml_element{});
  const xml_element& c = root["AssumeRoleWithWebIdentityResult"]["Credentials"];
  return valid_credentials({c["AccessKeyId"].text, c["SecretAccessKey"].text, c["SessionToken"].text},
                           c["Expiration"].text);
}

} // namespace quorumd::archive
