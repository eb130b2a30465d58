#include "daemon/api/auth/jwks.hpp"

#include "coro/text_file.hpp"
#include "daemon/api/auth/jose_text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <cerrno>
#include <format>
#include <utility>

namespace quorumd::api {
namespace {

/// Issuers publish their keys for encryption in the same set.
bool is_for_signatures(const boost::json::object& key) {
  if (key.contains("use") && text_member(key, "use") != "sig") return false;
  const boost::json::value* operations = key.if_contains("key_ops");
  return operations == nullptr ||
         (operations->is_array() && std::ranges::contains(operations->get_array(), boost::json::value("verify")));
}

/// The key's `alg`, or else the usual method of its type. Empty if the type is unknown, or contradicts `alg`.
std::string method_of_key(const boost::json::object& key) {
  const std::string type = text_member(key, "kty");
  const std::string curve = text_member(key, "crv");
  std::string named = text_member(key, "alg");
  if (type == "RSA" && !key.contains("alg")) return "RS256";
  if (type == "RSA") return named.starts_with("RS") || named.starts_with("PS") ? std::move(named) : std::string();
  std::string only;
  if (type == "EC" && curve == "P-256") only = "ES256";
  if (type == "EC" && curve == "P-384") only = "ES384";
  if (type == "EC" && curve == "P-521") only = "ES512";
  if (type == "OKP" && curve == "Ed25519") only = "EdDSA";
  return !key.contains("alg") || named == only ? std::move(only) : std::string();
}

tls::loaded<tls::signature_key> public_key_in(const boost::json::object& key) {
  const std::string method = method_of_key(key);
  if (method.empty())
    return tls::refusal("its kty, crv and alg name no key of RSA, P-256, P-384, P-521 or Ed25519 with a method for it");
  const auto number = [&](const char* name) { return from_base64url(text_member(key, name)); };
  return tls::signature_key::from_numbers(
      method, {.modulus = number("n"), .exponent = number("e"), .x = number("x"), .y = number("y")});
}

} // namespace

tls::loaded<jwks> jwks::load(const std::string& path) {
  const auto text = coro::read_text_file(path, bytes_max);
  if (text) return parse(*text, path);
  return tls::refusal(
      std::format("{}: {}", path, text.error().value() == EFBIG ? "it has more than 1 MiB" : text.error().message()));
}

tls::loaded<jwks> jwks::parse(std::string_view json, const std::string& path) {
  boost::json::error_code wrong;
  const boost::json::value whole = boost::json::parse(json, wrong);
  if (wrong) return tls::refusal(std::format("{}: this is not JSON in UTF-8: {}", path, wrong.message()));
  const boost::json::value* list = whole.is_object() ? whole.get_object().if_contains("keys") : nullptr;
  if (list == nullptr || !list->is_array())
    return tls::refusal(path +
                        R"(: expected a JSON Web Key Set, {"keys": [...]}, as an issuer serves it at its jwks_uri)");
  if (list->get_array().size() > keys_max)
    return tls::refusal(std::format("{}: it has more than {} keys", path, keys_max));
  jwks set;
  const boost::json::object nothing;
  for (std::size_t number = 0; const boost::json::value& item : list->get_array()) {
    ++number;
    const boost::json::object& one = item.is_object() ? item.get_object() : nothing;
    if (!is_for_signatures(one)) continue;
    if (auto made = public_key_in(one))
      set.keys_.push_back({text_member(one, "kid"), method_of_key(one), std::move(*made)});
    else
      set.warnings_.push_back(std::format("{}: key {} is left out: {}", path, number, made.error().what()));
  }
  if (set.keys_.empty())
    set.warnings_.push_back(std::format("{}: it has no usable key, so no JWT of its issuer is valid", path));
  return set;
}

bool jwks::verifies(std::string_view method, std::string_view id, std::string_view text,
                    std::string_view signature) const {
  return std::ranges::any_of(keys_, [&](const key& k) {
    const bool is_meant = k.id.empty() || id == k.id || (id.empty() && keys_.size() == 1);
    return is_meant && method == k.method && k.maths.verifies(text, signature);
  });
}

} // namespace quorumd::api
