#include "daemon/api/auth/tokens.hpp"

#include "consensus/types/base64.hpp"
#include "consensus/types/number.hpp"
#include "daemon/api/auth/jwt.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <format>
#include <memory>

namespace quorumd::api {
namespace {

/// 120 bits. A token's letters have 91.
constexpr std::size_t digest_bytes = 15;

/// Splits `TEXT.INDEX`. The index is 0 if there is none.
std::pair<std::string_view, log_index> split_token(std::string_view text) {
  const std::size_t dot = text.rfind('.');
  if (dot == std::string_view::npos) return {text, log_index(0)};
  return {text.substr(0, dot), log_index(parse_number(text.substr(dot + 1)).value_or(0))};
}

} // namespace

std::string token_digest(std::string_view letters) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  EVP_Digest(letters.data(), letters.size(), digest.data(), &size, EVP_sha256(), nullptr);
  return {reinterpret_cast<const char*>(digest.data()), digest_bytes};
}

std::string token_text(const node::password_hasher::grant& g, const jwt_keys* signer) {
  const std::string place = std::format(".{}", g.at.value());
  if (signer == nullptr) return g.secret.letters + place;
  // The claim has the digest. With the letters, a client could go on after the JWT has expired.
  return signer->sign({.user = g.user,
                       .expires = std::time(nullptr) + g.lifetime / std::chrono::seconds(1),
                       .auth_revision = g.auth_revision,
                       .log_in = to_base64(g.secret.digest, base64_form::url) + place});
}

node::credentials_ref token_reader::make(kv::caller::kind how, std::string name, log_index at,
                                         std::string_view jwt) const {
  return std::make_shared<const node::credentials>(
      node::credentials{how, std::move(name), at, from_, std::string(jwt)});
}

const node::credentials_ref& token_reader::unknown() {
  if (!unknown_) unknown_ = make(kv::caller::kind::token, {});
  return unknown_;
}

const node::credentials_ref& token_reader::read(std::string_view text, coro::time_point now,
                                                std::uint64_t auth_revision) {
  constexpr std::string_view scheme = "Bearer ";
  if (text.starts_with(scheme)) text.remove_prefix(scheme.size());
  if (text.size() > jwt_keys::token_bytes_max) return unknown();
  if (!last_ || text != text_ || (is_jwt_ && key_changes_ != keys_->changes())) {
    if (now >= counted_until_) {
      bad_signatures_ = 0;
      counted_until_ = now + std::chrono::seconds(1);
    }
    const bool is_jwt = keys_ != nullptr && std::ranges::count(text, '.') == 2;
    if (is_jwt && bad_signatures_ >= bad_signatures_max) return unknown();
    text_ = text;
    is_jwt_ = is_jwt;
    const auto [letters, at] = split_token(text);
    if (is_jwt)
      read_jwt(text);
    else
      last_ = make(kv::caller::kind::token, token_digest(letters), at);
  }
  if (!is_jwt_) return last_;
  const std::int64_t seconds = std::time(nullptr);
  return seconds >= begins_ && seconds < expires_ && auth_revision <= revision_ ? last_ : unknown();
}

bool token_reader::keys_changed() {
  if (keys_ == nullptr) return false;
  const std::uint64_t changes = keys_->changes();
  return std::exchange(key_changes_told_, changes) != changes;
}

bool token_reader::is_still_signed(const node::credentials& c) const {
  if (c.jwt.empty()) return true;
  const auto keys = keys_->current();
  const auto claims = keys ? keys->verify(c.jwt, keyspace_) : std::nullopt;
  if (!claims) return false;
  // After a reload, another claim may name the user.
  return c.how != kv::caller::kind::user || (claims->user == c.name && claims->keyspace == keyspace_);
}

void token_reader::read_jwt(std::string_view text) {
  key_changes_ = keys_->changes();
  last_ = unknown();
  const auto keys = keys_->current();
  const auto claims = keys ? keys->verify(text, keyspace_) : std::nullopt;
  if (!claims) ++bad_signatures_;
  if (!claims || claims->user.size() > kv::auth_text_bytes_max) return;
  // A member's own JWT needs no such claim: it names a log-in that only one keyspace knows.
  if (claims->log_in.empty() && claims->keyspace != keyspace_) return;
  begins_ = claims->begins;
  expires_ = claims->expires;
  revision_ = keys->checks_revision() ? claims->auth_revision.value_or(UINT64_MAX) : UINT64_MAX;
  const auto [encoded, at] = split_token(claims->log_in);
  std::string digest = from_base64(encoded, base64_form::url).value_or("");
  if (claims->log_in.empty())
    last_ = make(kv::caller::kind::user, claims->user, {}, text);
  else if (digest.size() == digest_bytes)
    last_ = make(kv::caller::kind::token, std::move(digest), at, text);
}

} // namespace quorumd::api
