#include "daemon/api/tokens.hpp"

#include <openssl/evp.h>

#include <array>
#include <charconv>
#include <cstdint>
#include <memory>

namespace quorumd::api {
namespace {

/// More than the letters of a token have in them.
constexpr std::size_t digest_bytes = 15;

} // namespace

std::string token_digest(std::string_view letters) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  EVP_Digest(letters.data(), letters.size(), digest.data(), &size, EVP_sha256(), nullptr);
  return {reinterpret_cast<const char*>(digest.data()), digest_bytes};
}

node::credentials_ref credentials_of_token(std::string_view text) {
  constexpr std::string_view scheme = "Bearer ";
  if (text.starts_with(scheme)) text.remove_prefix(scheme.size());
  const std::size_t dot = text.rfind('.');
  std::uint64_t at = 0;
  if (dot != std::string_view::npos) {
    const std::string_view number = text.substr(dot + 1);
    const auto [end, wrong] = std::from_chars(number.data(), number.data() + number.size(), at);
    if (wrong != std::errc() || end != number.data() + number.size()) at = 0;
  }
  return std::make_shared<const node::credentials>(node::credentials{
      .how = kv::caller::kind::token, .name = token_digest(text.substr(0, dot)), .token_at = log_index(at)});
}

} // namespace quorumd::api
