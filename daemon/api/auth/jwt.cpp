#include "daemon/api/auth/jwt.hpp"

#include "consensus/types/base64.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/api/auth/jose_text.hpp"
#include "daemon/protocol/keyspaces.hpp"
#include "wire/tls/signature.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <filesystem>

namespace quorumd::api {
namespace {

constexpr const char* log_in_claim = "quorumd_login";
/// The issuer's clock may be so far ahead. Otherwise a new token would be refused for a moment.
constexpr std::int64_t clock_lead_s = 5;

/// Empty if the text is not an object.
boost::json::object object_in(std::string_view json) {
  boost::json::error_code wrong;
  boost::json::value v = boost::json::parse(json, wrong);
  return v.is_object() ? std::move(v.get_object()) : boost::json::object();
}

/// Empty if the JWT names no user. A member's own JWT always has `username`.
std::string user_in(const boost::json::object& o, const std::vector<std::string>& claims) {
  if (!text_member(o, log_in_claim).empty()) return text_member(o, "username");
  const auto claim = std::ranges::find_if(claims, [&](const std::string& name) { return o.contains(name); });
  if (claim == claims.end()) return {};
  // Many issuers let users enter any address (OpenID Connect Core, 5.1).
  const boost::json::value* verified = o.if_contains("email_verified");
  const bool is_verified = verified == nullptr || *verified == boost::json::value(true) ||
                           text_member(o, "email_verified") == "true"; // some issuers send a text
  if (*claim == "email" && !is_verified) return {};
  return text_member(o, *claim);
}

/// One text or a list of texts. Other values name nobody.
std::optional<std::vector<std::string>> audiences_in(const boost::json::object& o) {
  const boost::json::value* v = o.if_contains("aud");
  if (v == nullptr) return std::nullopt;
  std::vector<std::string> all;
  if (v->is_string()) all.emplace_back(v->get_string());
  if (v->is_array())
    for (const boost::json::value& one : v->get_array())
      if (one.is_string()) all.emplace_back(one.get_string());
  return all;
}

/// Leaves `into` as it is if the claim is absent. False: the claim is no number, or is out of range.
bool number_claim(const boost::json::object& o, const char* name, std::int64_t& into) {
  const boost::json::value* v = o.if_contains(name);
  if (v == nullptr) return true;
  if (!v->is_number()) return false;
  const auto number = v->to_number<double>();
  if (!(number >= 0 && number < 1e18)) return false;
  into = static_cast<std::int64_t>(number);
  return true;
}

} // namespace

struct jwt_keys::key {
  std::string id;
  tls::signature_key maths;
  std::string path;
  bool signs = false;
};

jwt_keys::jwt_keys() = default;
jwt_keys::~jwt_keys() = default;

jwt_keys::reading jwt_keys::load_over(const jwt_keys* earlier, const options& o) {
  const std::shared_ptr<jwt_keys> made(new jwt_keys());
  made->options_ = o;
  reading out{.keys = made};
  // The keys of one issuer must not sign for the next one.
  const bool may_keep =
      earlier != nullptr && earlier->options_.method == o.method && earlier->options_.issuers == o.issuers;
  const auto add_pem = [&](const std::string& path, bool signs) {
    auto read = tls::signature_key::load(o.method, path, signs);
    if (read)
      return made->keys_.push_back({std::filesystem::path(path).stem().string(), std::move(*read), path, signs});
    out.errors.emplace_back(read.error().what());
    if (may_keep)
      for (const key& k : earlier->keys_)
        if (k.path == path && k.signs == signs) return made->keys_.push_back(k);
    out.keys = nullptr;
  };
  if (!o.signing_key.empty()) add_pem(o.signing_key, true);
  for (const std::string& path : o.more_keys) add_pem(path, false);
  if (o.jwks_file.empty()) return out;
  if (auto set = jwks::load(o.jwks_file)) {
    made->set_ = std::move(*set);
  } else {
    out.errors.emplace_back(set.error().what());
    if (may_keep && earlier->options_.jwks_file == o.jwks_file)
      made->set_ = earlier->set_;
    else
      out.keys = nullptr;
  }
  return out;
}

tls::loaded<std::shared_ptr<const jwt_keys>> jwt_keys::load(const options& o) {
  reading read = load_over(nullptr, o);
  if (!read.keys) return tls::refusal(std::move(read.errors.front()));
  return std::move(read.keys);
}

std::string jwt_keys::sign(const jwt_claims& c) const {
  QUORUMD_INVARIANT(signs(), "only a private key signs");
  const boost::json::object header{{"alg", options_.method}, {"kid", keys_.front().id}, {"typ", "JWT"}};
  boost::json::object claims{{"username", c.user}, {"exp", c.expires}};
  if (c.auth_revision) claims["revision"] = *c.auth_revision;
  if (c.begins != 0) claims["nbf"] = c.begins;
  if (!c.keyspace.empty()) claims["keyspace"] = c.keyspace;
  if (!c.log_in.empty()) claims[log_in_claim] = c.log_in;
  const std::string text =
      to_base64(serialize(header), base64_form::url) + "." + to_base64(serialize(claims), base64_form::url);
  return text + "." + to_base64(keys_.front().maths.sign(text), base64_form::url);
}

std::optional<jwt_claims> jwt_keys::verify(std::string_view token, std::string_view keyspace) const {
  if (token.size() > token_bytes_max || std::ranges::count(token, '.') != 2) return std::nullopt;
  const std::size_t first = token.find('.');
  const std::size_t second = token.rfind('.');
  const boost::json::object header = object_in(from_base64url(token.substr(0, first)));
  if (header.contains("crit")) return std::nullopt;
  const std::string method = text_member(header, "alg");
  const std::string id = text_member(header, "kid");
  const std::string signature = from_base64url(token.substr(second + 1));
  const std::string_view text = token.substr(0, second);
  const bool is_signed_by_pem = std::ranges::any_of(keys_, [&](const key& k) {
    return method == options_.method && (id.empty() || id == k.id) && k.maths.verifies(text, signature);
  });
  if (!is_signed_by_pem && !set_.verifies(method, id, text, signature)) return std::nullopt;
  const std::string json = from_base64url(text.substr(first + 1));
  auto claims = is_signed_by_pem ? parse_claims(json, options_.user_claims) : claims_from_set(json, keyspace);
  return claims && is_for_us(*claims) ? claims : std::nullopt;
}

std::optional<jwt_claims> jwt_keys::claims_from_set(std::string_view json, std::string_view keyspace) const {
  auto c = parse_claims(json, options_.user_claims);
  // No member signs with a key of the set, and a member's JWT would skip the checks of audience and issuer.
  if (!c || !c->log_in.empty() || c->expires == INT64_MAX || !c->audiences) return std::nullopt;
  // A pod cannot choose the claims of its token, only the audience. So AUDIENCE/keyspaces/NAME stands for both claims.
  const std::string suffix = "/keyspaces/" + std::string(keyspace.empty() ? client::default_keyspace : keyspace);
  for (const std::string& ours : options_.audiences)
    if (c->keyspace.empty() && std::ranges::contains(*c->audiences, ours + suffix)) {
      c->keyspace = keyspace;
      c->audiences->push_back(ours);
    }
  return c;
}

/// RFC 8725, 3.8 and 3.9. A member's own JWT names a log-in that only this cluster knows.
bool jwt_keys::is_for_us(const jwt_claims& c) const {
  if (!c.log_in.empty()) return true;
  const auto is_in = [](const std::vector<std::string>& all, const std::string& one) {
    return std::ranges::contains(all, one);
  };
  if (!options_.issuers.empty() && !is_in(options_.issuers, c.issuer)) return false;
  if (!c.audiences) return options_.audiences.empty();
  return std::ranges::any_of(*c.audiences, [&](const std::string& one) { return is_in(options_.audiences, one); });
}

std::optional<jwt_claims> parse_claims(std::string_view json, const std::vector<std::string>& user_claims) {
  const boost::json::object o = object_in(json);
  jwt_claims c{.user = user_in(o, user_claims),
               .log_in = text_member(o, log_in_claim),
               .audiences = audiences_in(o),
               .issuer = text_member(o, "iss"),
               .keyspace = text_member(o, "keyspace")};
  if (c.keyspace.empty() && o.contains("keyspace")) return std::nullopt;
  if (c.keyspace == client::default_keyspace) c.keyspace.clear();
  std::int64_t issued = 0;
  if (c.user.empty() || !number_claim(o, "nbf", c.begins) || !number_claim(o, "exp", c.expires) ||
      !number_claim(o, "iat", issued))
    return std::nullopt;
  // Kubernetes sets `nbf` to the time of issue, which says no more than `iat`.
  c.begins =
      c.begins == issued ? std::max<std::int64_t>(0, issued - clock_lead_s) : std::max(c.begins, issued - clock_lead_s);
  std::int64_t revision = 0; // a malformed one is older than any
  if (!number_claim(o, "revision", revision) || o.contains("revision"))
    c.auth_revision = static_cast<std::uint64_t>(revision);
  return c;
}

} // namespace quorumd::api
