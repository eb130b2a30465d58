#include "daemon/archive/packing/age.hpp"

#include "consensus/types/base64.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/archive/packing/age_text.hpp"

#include <algorithm>
#include <format>
#include <sodium.h>

namespace quorumd::archive {

namespace {

constexpr std::size_t chunk_bytes = std::size_t{64} * 1024;
constexpr std::size_t tag_bytes = crypto_aead_chacha20poly1305_ietf_ABYTES;
constexpr std::size_t file_key_bytes = 16;
constexpr std::size_t salt_bytes = 16;
constexpr std::size_t header_bytes_max = std::size_t{1024} * 1024;
constexpr std::string_view key_type = "X25519";

const unsigned char* raw(std::string_view s) {
  return reinterpret_cast<const unsigned char*>(s.data());
}
unsigned char* writable(std::string& s) {
  return reinterpret_cast<unsigned char*>(s.data());
}

std::string random_bytes(std::size_t count) {
  std::string out(count, '\0');
  randombytes_buf(out.data(), count);
  return out;
}

std::string hkdf(std::string_view secret, std::string_view salt, const std::string& purpose) {
  return hmac_sha256(hmac_sha256(salt, secret), purpose + '\1');
}

std::array<unsigned char, 12> nonce_of(std::uint64_t chunk, bool is_last) {
  std::array<unsigned char, 12> nonce{};
  for (std::size_t i = 0; i != 8; ++i) nonce[10 - i] = static_cast<unsigned char>(chunk >> (8 * i));
  nonce.back() = is_last ? 1 : 0;
  return nonce;
}

std::string sealed(std::string_view key, std::string_view plain, std::uint64_t chunk = 0, bool is_last = false) {
  std::string out(plain.size() + tag_bytes, '\0');
  crypto_aead_chacha20poly1305_ietf_encrypt(writable(out), nullptr, raw(plain), plain.size(), nullptr, 0, nullptr,
                                            nonce_of(chunk, is_last).data(), raw(key));
  return out;
}

std::optional<std::string> unsealed(std::string_view key, std::string_view box, std::uint64_t chunk = 0,
                                    bool is_last = false) {
  if (box.size() < tag_bytes) return std::nullopt;
  std::string out(box.size() - tag_bytes, '\0');
  if (crypto_aead_chacha20poly1305_ietf_decrypt(writable(out), nullptr, nullptr, raw(box), box.size(), nullptr, 0,
                                                nonce_of(chunk, is_last).data(), raw(key)) != 0)
    return std::nullopt;
  return out;
}

std::string public_of(const unsigned char* secret) {
  std::string out(crypto_scalarmult_BYTES, '\0');
  crypto_scalarmult_base(writable(out), secret);
  return out;
}

/// Nothing for a point of low order.
std::optional<std::string> wrapping_key(const unsigned char* secret, const unsigned char* point,
                                        const std::string& salt) {
  std::string shared(crypto_scalarmult_BYTES, '\0');
  if (crypto_scalarmult(writable(shared), secret, point) != 0) return std::nullopt;
  return hkdf(shared, salt, "age-encryption.org/v1/X25519");
}

std::string header_mac(const std::string& file_key, std::string_view header) {
  return to_base64(hmac_sha256(hkdf(file_key, "", "header"), header), base64_form::unpadded);
}

failure damaged_header() {
  return damaged("its age header is damaged");
}

result<std::string> unwrap(const std::vector<age_stanza>& stanzas, const age_keys& identities) {
  const auto has_passphrase = [](const age_stanza& s) { return s.arguments.front() == "scrypt"; };
  if (std::ranges::any_of(stanzas, has_passphrase))
    return stanzas.size() == 1 ? misused("it is encrypted with a passphrase. Decrypt it with 'age -d' first")
                               : damaged_header();
  if (identities.empty()) return misused("it is encrypted. Name the file of its secret key with --identity");
  for (const age_stanza& s : stanzas) {
    if (s.arguments.front() != key_type) continue;
    const auto share =
        s.arguments.size() == 2 ? from_canonical_base64(s.arguments.back(), base64_form::unpadded) : std::nullopt;
    if (!share || share->size() != crypto_scalarmult_BYTES || s.body.size() != file_key_bytes + tag_bytes)
      return damaged_header();
    for (const age_key& secret : identities) {
      const auto key = wrapping_key(secret.data(), raw(*share), *share + public_of(secret.data()));
      if (!key) return damaged_header();
      if (auto file_key = unsealed(*key, s.body)) return std::move(*file_key);
    }
  }
  return misused("it is encrypted to another key than those of --identity, or its header is damaged");
}

} // namespace

std::string hmac_sha256(std::string_view key, std::string_view text) {
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, raw(key), key.size());
  crypto_auth_hmacsha256_update(&state, raw(text), text.size());
  std::string out(crypto_auth_hmacsha256_BYTES, '\0');
  crypto_auth_hmacsha256_final(&state, writable(out));
  return out;
}

age_encryptor::age_encryptor(const age_keys& recipients, std::string& out)
    : out_(out) {
  const std::string file_key = random_bytes(file_key_bytes);
  std::string header(age_magic);
  for (const age_key& to : recipients) {
    const std::string secret = random_bytes(crypto_scalarmult_SCALARBYTES);
    const std::string share = public_of(raw(secret));
    const auto key = wrapping_key(raw(secret), to.data(), share + std::string(to.begin(), to.end()));
    QUORUMD_INVARIANT(key.has_value(), "recipients are checked when they are read");
    header += std::format("-> {} {}\n{}\n", key_type, to_base64(share, base64_form::unpadded),
                          to_base64(sealed(*key, file_key), base64_form::unpadded));
  }
  header += "---";
  const std::string salt = random_bytes(salt_bytes);
  out_ += std::format("{} {}\n{}", header, header_mac(file_key, header), salt);
  key_ = hkdf(file_key, salt, "payload");
}

void age_encryptor::add(std::string_view bytes) {
  while (!bytes.empty()) {
    if (chunk_.size() == chunk_bytes) seal(false); // only now is it known not to be the last
    const std::string_view part = bytes.substr(0, chunk_bytes - chunk_.size());
    chunk_ += part;
    bytes.remove_prefix(part.size());
  }
}

void age_encryptor::seal(bool is_last) {
  out_ += sealed(key_, chunk_, chunks_++, is_last);
  chunk_.clear();
}

result<> age_decryptor::read_header() {
  const std::size_t last_line = waiting_.find("\n--- ");
  const std::size_t end = last_line == std::string::npos ? last_line : waiting_.find('\n', last_line + 1);
  if (end == std::string::npos || end + 1 + salt_bytes > waiting_.size())
    return waiting_.size() < header_bytes_max ? result<>() : damaged("its age header has no end");
  const std::string header = waiting_.substr(0, last_line + 4);
  if (!header.starts_with(age_magic)) return damaged("it is no file of age");
  const auto stanzas = parse_stanzas(std::string_view(header).substr(0, last_line + 1).substr(age_magic.size()));
  const result<std::string> file_key = stanzas ? unwrap(*stanzas, identities_) : damaged_header();
  if (!file_key) return file_key.error();
  const std::string mac = header_mac(*file_key, header);
  if (end != header.size() + 1 + mac.size() || sodium_memcmp(&waiting_[header.size() + 1], mac.data(), mac.size()) != 0)
    return damaged_header();
  key_ = hkdf(*file_key, waiting_.substr(end + 1, salt_bytes), "payload");
  waiting_.erase(0, end + 1 + salt_bytes);
  return {};
}

result<> age_decryptor::add(std::string_view bytes) {
  waiting_ += bytes;
  if (key_.empty())
    if (auto read = read_header(); !read || key_.empty()) return read;
  std::string_view rest = waiting_;
  for (; rest.size() > chunk_bytes + tag_bytes; rest.remove_prefix(chunk_bytes + tag_bytes))
    if (auto opened = open(rest.substr(0, chunk_bytes + tag_bytes), false); !opened) return opened;
  waiting_.erase(0, waiting_.size() - rest.size());
  return {};
}

result<> age_decryptor::finish() {
  return key_.empty() ? damaged("its age header is incomplete") : open(waiting_, true);
}

result<> age_decryptor::open(std::string_view chunk, bool is_last) {
  const bool may_be_empty = chunks_ == 0;
  const auto plain = unsealed(key_, chunk, chunks_++, is_last);
  return plain && (may_be_empty || !plain->empty()) ? sink_(*plain)
                                                    : damaged("its encrypted content is damaged or truncated");
}

} // namespace quorumd::archive
