#include "daemon/archive/stores/s3_signature.hpp"

#include "consensus/types/hex.hpp"
#include "coro/utc.hpp"
#include "daemon/archive/packing/age.hpp"
#include "wire/tls/sha256.hpp"
#include "wire/uri/uri.hpp"

#include <absl/strings/str_split.h>

#include <format>

namespace quorumd::archive {

namespace {

std::string sha256_hex(std::string_view bytes) {
  tls::sha256 sum;
  sum.add(bytes);
  return hex_of_bytes(sum.digest());
}

} // namespace

http_request signed_request(const s3_request& r, const s3_location& at, const s3_credentials& by,
                            std::uint64_t unix_ms) {
  const std::string now = coro::utc_text(unix_ms, coro::time_form::compact);
  const std::string path = uri::encoded(at.root + r.key, "-._~/");
  const std::string query = query_text(r.query);
  const std::string body_hash = sha256_hex(r.body);

  http_request out{r.method, path + (query.empty() ? "" : "?") + query, r.headers, r.body};
  out.headers.insert({{"host", at.route.url.host()}, {"x-amz-content-sha256", body_hash}, {"x-amz-date", now}});
  if (!by.token.empty()) out.headers["x-amz-security-token"] = by.token;
  std::string canonical = std::format("{}\n{}\n{}\n", r.method, path, query);
  std::string names;
  for (const auto& [name, value] : out.headers) {
    canonical += std::format("{}:{}\n", name, value);
    names += (names.empty() ? "" : ";") + name;
  }
  canonical += std::format("\n{}\n{}", names, body_hash);

  const std::string scope = std::format("{}/{}/s3/aws4_request", now.substr(0, 8), at.region);
  std::string key = "AWS4" + by.secret;
  for (const auto step : absl::StrSplit(scope, '/')) key = hmac_sha256(key, std::string(step));
  const std::string signature =
      hmac_sha256(key, std::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", now, scope, sha256_hex(canonical)));
  out.headers["authorization"] = std::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", by.id,
                                             scope, names, hex_of_bytes(signature));
  return out;
}

} // namespace quorumd::archive
