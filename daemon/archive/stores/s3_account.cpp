#include "daemon/archive/stores/s3_account.hpp"

#include "daemon/archive/stores/proxy_choice.hpp"
#include "wire/uri/uri.hpp"

#include <absl/strings/str_split.h>

#include <format>

namespace quorumd::archive {

namespace {

result<http_headers> encryption_headers(const aws_settings& settings) {
  const std::string method = settings.variable("QUORUMD_S3_SSE");
  const std::string key = settings.variable("QUORUMD_S3_KMS_KEY");
  const bool uses_kms = method == "aws:kms" || method == "aws:kms:dsse";
  if (!method.empty() && method != "AES256" && !uses_kms)
    return misused("QUORUMD_S3_SSE must be AES256, aws:kms or aws:kms:dsse");
  if (!key.empty() && (!uses_kms || !is_one_word(key)))
    return misused("QUORUMD_S3_KMS_KEY must be one word, and needs QUORUMD_S3_SSE=aws:kms or aws:kms:dsse");
  http_headers headers;
  if (!method.empty()) headers["x-amz-server-side-encryption"] = method;
  if (!key.empty()) headers["x-amz-server-side-encryption-aws-kms-key-id"] = key;
  return headers;
}

} // namespace

result<s3_location> locate_s3(const std::string& url, const s3_options& given, const aws_settings& settings) {
  const auto parts = uri::parse(url);
  const std::string bucket(parts ? parts->authority : "");
  if (bucket.empty() || uri::encoded(bucket) != bucket)
    return misused(std::format("{} names no bucket. Expected s3://BUCKET/PREFIX", url));
  s3_location at;
  for (const auto step : absl::StrSplit(std::string(parts->path), '/', absl::SkipEmpty()))
    at.prefix += std::string(step) + '/';
  at.region = first_given({given.region, settings.variable("AWS_REGION"), settings.variable("AWS_DEFAULT_REGION"),
                           settings.in_profile("region"), "us-east-1"});
  const std::string custom = first_given({given.endpoint, settings.variable("AWS_ENDPOINT_URL_S3"),
                                          settings.variable("AWS_ENDPOINT_URL"), settings.in_profile("endpoint_url")});
  auto endpoint = parse_http_url(first_given({custom, aws_host("s3", at.region)}), coro::scheme::tls);
  if (!endpoint || endpoint->path != "/" || !endpoint->user_info.empty() || !is_one_word(at.region))
    return misused("the S3 endpoint must be https://HOST[:PORT] or http://HOST[:PORT], and the region one word");

  const std::string style = first_given({given.style, settings.in_profile("addressing_style")});
  // No wildcard certificate covers a bucket with dots.
  const bool is_virtual = style == "virtual" || (style != "path" && custom.empty() && !bucket.contains('.'));
  if (is_virtual) endpoint->server.host.insert(0, bucket + '.');
  at.root = is_virtual ? "/" : '/' + bucket + '/';

  const auto proxy = choose_proxy(endpoint->server, settings);
  if (!proxy) return proxy.error();
  at.route = {*endpoint, *proxy,
              first_given({given.authorities, settings.variable("AWS_CA_BUNDLE"), settings.in_profile("ca_bundle")})};
  const auto encryption = encryption_headers(settings);
  if (!encryption) return encryption.error();
  at.encryption = *encryption;
  return at;
}

} // namespace quorumd::archive
