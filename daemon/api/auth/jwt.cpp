#include "daemon/api/auth/jwt.hpp"

#include "consensus/types/invariant.hpp"
#include "wire/tls/signature.hpp"

#include <absl/strings/escaping.h>
#include <boost/json.hpp>

#include <algorithm>
#include <filesystem>

namespace quorumd::api {
namespace {

constexpr const char* log_in_claim = "quorumd_login";

std::string to_base64url(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

/// Empty if the text is not base64url.
std::string from_base64url(std::string_view text) {
  std::string bytes;
  return absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes) ? bytes : std::string();
}

/// Empty if the text is not an object.
boost::json::object object_in(std::string_view json) {
  boost::json::error_code wrong;
  boost::json::value v = boost::json::parse(json, wrong);
  return v.is_object() ? std::move(v.get_object()) : boost::json::object();
}

std::string text_claim(const boost::json::object& o, const char* name) {
  const boost::json::value* v = o.if_contains(name);
  return v != nullptr && v->is_string() ? std::string(v->get_string()) : std::string();
}

/// Leaves `into` as it is if the claim is absent. False: the claim is not a time.
bool time_claim(const boost::json::object& o, const char* name, std::int64_t& into) {
  const boost::json::value* v = o.if_contains(name);
  if (v == nullptr) return true;
  if (!v->is_number()) return false;
  const auto seconds = v->to_number<double>();
  if (!(seconds >= 0 && seconds < 1e18)) return false;
  into = static_cast<std::int64_t>(seconds);
  return true;
}

} // namespace

struct jwt_keys::key {
  std::string id;
  tls::signature_key maths;
};

jwt_keys::jwt_keys() = default;
jwt_keys::~jwt_keys() = default;

tls::loaded<std::shared_ptr<const jwt_keys>> jwt_keys::load(const options& o) {
  std::shared_ptr<jwt_keys> made(new jwt_keys());
  made->method_ = o.method;
  made->signs_ = !o.signing_key.empty();
  std::vector<std::string> paths = o.more_keys;
  if (made->signs_) paths.insert(paths.begin(), o.signing_key);
  for (const std::string& path : paths) {
    auto read = tls::signature_key::load(o.method, path, path == o.signing_key);
    if (!read) return read.error();
    made->keys_.push_back({std::filesystem::path(path).stem().string(), std::move(*read)});
  }
  return std::shared_ptr<const jwt_keys>(std::move(made));
}

std::string jwt_keys::sign(const jwt_claims& c) const {
  QUORUMD_INVARIANT(signs_, "only a private key signs");
  const boost::json::object header{{"alg", method_}, {"kid", keys_.front().id}, {"typ", "JWT"}};
  boost::json::object claims{{"username", c.user}, {"revision", c.auth_revision}, {"exp", c.expires}};
  if (c.begins != 0) claims["nbf"] = c.begins;
  if (!c.log_in.empty()) claims[log_in_claim] = c.log_in;
  const std::string text = to_base64url(serialize(header)) + "." + to_base64url(serialize(claims));
  return text + "." + to_base64url(keys_.front().maths.sign(text));
}

std::optional<jwt_claims> jwt_keys::verify(std::string_view token) const {
  if (token.size() > token_bytes_max || std::ranges::count(token, '.') != 2) return std::nullopt;
  const std::size_t first = token.find('.');
  const std::size_t second = token.rfind('.');
  const boost::json::object header = object_in(from_base64url(token.substr(0, first)));
  if (text_claim(header, "alg") != method_ || header.contains("crit")) return std::nullopt;
  const std::string id = text_claim(header, "kid");
  const std::string signature = from_base64url(token.substr(second + 1));
  const bool is_signed = std::ranges::any_of(keys_, [&](const key& k) {
    return (id.empty() || id == k.id) && k.maths.verifies(token.substr(0, second), signature);
  });
  if (!is_signed) return std::nullopt;
  return parse_claims(from_base64url(token.substr(first + 1, second - first - 1)));
}

std::optional<jwt_claims> parse_claims(std::string_view json) {
  const boost::json::object o = object_in(json);
  jwt_claims c{.user = text_claim(o, "username"), .log_in = text_claim(o, log_in_claim)};
  if (c.user.empty() || !time_claim(o, "nbf", c.begins) || !time_claim(o, "exp", c.expires)) return std::nullopt;
  return c;
}

} // namespace quorumd::api
