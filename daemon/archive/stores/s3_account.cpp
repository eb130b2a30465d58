#include "daemon/archive/stores/s3_account.hpp"

#include "consensus/types/hex.hpp"
#include "coro/text_file.hpp"
#include "coro/utc.hpp"
#include "daemon/archive/packing/age.hpp"
#include "wire/tls/sha256.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <algorithm>
#include <cstdlib>

namespace quorumd::archive {

namespace {

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : std::string(absl::StripAsciiWhitespace(value));
}

std::string first_of(std::initializer_list<std::string> all) {
  const auto* const found = std::ranges::find_if(all, [](const std::string& s) { return !s.empty(); });
  return found == all.end() ? "" : *found;
}

/// The settings of the chosen profile. The file of credentials overrides the configuration.
std::map<std::string, std::string> read_profile() {
  const std::string name = first_of({variable("AWS_PROFILE"), "default"});
  const std::string folder = variable("HOME") + "/.aws/";
  std::map<std::string, std::string> all;
  for (const std::string& path : {first_of({variable("AWS_CONFIG_FILE"), folder + "config"}),
                                  first_of({variable("AWS_SHARED_CREDENTIALS_FILE"), folder + "credentials"})}) {
    const auto text = coro::read_text_file(path, std::size_t{1} << 20);
    if (!text) continue;
    for (bool is_chosen = false; const auto whole : absl::StrSplit(*text, '\n')) {
      const std::string line(absl::StripAsciiWhitespace(absl::StripPrefix(whole, "\xef\xbb\xbf")));
      if (line.starts_with('['))
        is_chosen = line.starts_with('[' + name + ']') || line.starts_with("[profile " + name + ']');
      if (const std::size_t at = line.find('='); is_chosen && at != std::string::npos)
        all[absl::AsciiStrToLower(absl::StripAsciiWhitespace(line.substr(0, at)))] =
            std::string(absl::StripAsciiWhitespace(line.substr(at + 1)));
    }
  }
  return all;
}

std::string percent_encoded(std::string_view text, std::string_view plain = "-._~") {
  std::string out;
  for (const char c : text)
    if (absl::ascii_isalnum(c) || plain.find(c) != std::string_view::npos)
      out += c;
    else
      append_percent_escape(out, static_cast<std::uint8_t>(c));
  return out;
}

std::string sha256_hex(std::string_view bytes) {
  tls::sha256 sum;
  sum.add(bytes);
  return hex_of_bytes(sum.digest());
}

bool fits_header(const std::string& text) {
  return std::ranges::all_of(text, absl::ascii_isgraph);
}

} // namespace

result<s3_location> locate_s3(const std::string& url, const s3_options& given) {
  const std::vector<std::string> path = absl::StrSplit(absl::StripPrefix(url, "s3://"), '/', absl::SkipEmpty());
  if (path.empty() || percent_encoded(path.front()) != path.front())
    return misused(url + " names no bucket. Expected s3://BUCKET/PREFIX");
  const std::string& bucket = path.front();
  auto profile = read_profile();
  s3_location at;
  for (const std::string& step : std::span(path).subspan(1)) at.prefix += step + '/';
  at.region =
      first_of({given.region, variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"), profile["region"], "us-east-1"});
  at.authorities = first_of({given.authorities, variable("AWS_CA_BUNDLE"), profile["ca_bundle"]});
  const std::string custom = first_of(
      {given.endpoint, variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL"), profile["endpoint_url"]});
  const std::string endpoint = first_of({custom, "https://s3." + at.region + ".amazonaws.com"});
  const bool is_plain = endpoint.starts_with("http://");
  const std::string usual_port = is_plain ? ":80" : ":443";
  at.host = std::string(absl::StripSuffix(
      absl::StripSuffix(absl::StripPrefix(endpoint, is_plain ? "http://" : "https://"), "/"), usual_port));
  const std::string style = first_of({given.style, profile["addressing_style"]});
  // No wildcard certificate covers a bucket with dots.
  const bool is_virtual =
      style == "virtual" || (style != "path" && custom.empty() && bucket.find('.') == std::string::npos);
  if (is_virtual) at.host = bucket + '.' + at.host;
  at.root = is_virtual ? "/" : '/' + bucket + '/';
  const bool has_port = at.host.find(':') != std::string::npos && !at.host.ends_with(']');
  const auto server = coro::parse_endpoint(has_port ? at.host : at.host + usual_port);
  if (!server || at.host.find_first_of("/@") != std::string::npos || !fits_header(at.host + at.region))
    return misused("the S3 endpoint must be https://HOST[:PORT] or http://HOST[:PORT], and the region one word");
  at.server = *server;
  at.server.scheme = is_plain ? coro::scheme::plain : coro::scheme::tls;
  return at;
}

result<s3_credentials> find_credentials() {
  s3_credentials found{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")};
  if (found.id.empty() && found.secret.empty()) {
    auto profile = read_profile();
    found = {profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["aws_session_token"]};
  }
  if (found.id.empty() || found.secret.empty() || !fits_header(found.id + found.token))
    return misused(
        "S3 needs credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them under the profile "
        "AWS_PROFILE (default: default) in a readable AWS_SHARED_CREDENTIALS_FILE (default: ~/.aws/credentials)");
  return found;
}

std::string signed_head(const s3_request& r, const s3_location& at, const s3_credentials& by, std::uint64_t unix_ms) {
  std::string now = coro::utc_text(unix_ms);
  std::erase_if(now, [](char c) { return c == '-' || c == ':'; });
  const std::string path = percent_encoded(at.root + r.key, "-._~/");
  const std::string body_hash = sha256_hex(r.body);
  std::string query;
  for (const auto& [name, value] : r.query) query += (query.empty() ? "" : "&") + name + '=' + percent_encoded(value);

  const std::map<std::string, std::string> headers{{"host", at.host},
                                                   {"range", r.range},
                                                   {"x-amz-content-sha256", body_hash},
                                                   {"x-amz-date", now},
                                                   {"x-amz-security-token", by.token}};
  std::string head = r.method + ' ' + path + (query.empty() ? "" : "?") + query + " HTTP/1.1\r\n";
  std::string canonical = r.method + '\n' + path + '\n' + query + '\n';
  std::string names;
  for (const auto& [name, value] : headers) {
    if (value.empty()) continue;
    head += name + ": " + value + "\r\n";
    canonical += name + ':' + value + '\n';
    names += (names.empty() ? "" : ";") + name;
  }
  canonical += '\n' + names + '\n' + body_hash;

  const std::string scope = now.substr(0, 8) + '/' + at.region + "/s3/aws4_request";
  std::string key = "AWS4" + by.secret;
  for (const auto step : absl::StrSplit(scope, '/')) key = hmac_sha256(key, std::string(step));
  const std::string signature =
      hmac_sha256(key, "AWS4-HMAC-SHA256\n" + now + '\n' + scope + '\n' + sha256_hex(canonical));
  if (r.method == "PUT" || r.method == "POST") head += "content-length: " + std::to_string(r.body.size()) + "\r\n";
  return head + "authorization: AWS4-HMAC-SHA256 Credential=" + by.id + '/' + scope + ", SignedHeaders=" + names +
         ", Signature=" + hex_of_bytes(signature) + "\r\n\r\n";
}

} // namespace quorumd::archive
