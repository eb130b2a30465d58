#include "daemon/archive/packing/age.hpp"

#include "consensus/types/invariant.hpp"
#include "coro/text_file.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_split.h>
#include <algorithm>
#include <sodium.h>

namespace quorumd::archive {

namespace {

constexpr std::size_t chunk_bytes = std::size_t{64} * 1024;
constexpr std::size_t tag_bytes = crypto_aead_chacha20poly1305_ietf_ABYTES;
constexpr std::size_t file_key_bytes = 16;
constexpr std::size_t salt_bytes = 16;
constexpr std::size_t header_bytes_max = std::size_t{1024} * 1024;
constexpr std::string_view stanza_head = "-> X25519 ";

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

std::string unpadded_base64(const std::string& bytes) {
  const std::string text = absl::Base64Escape(bytes);
  return text.substr(0, text.find('='));
}

std::string from_base64(const std::string& text) {
  std::string bytes;
  return absl::Base64Unescape(text, &bytes) ? bytes : "";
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
  return unpadded_base64(hmac_sha256(hkdf(file_key, "", "header"), header));
}

std::optional<std::string> unwrap(const std::string& header, const age_keys& identities) {
  const std::vector<std::string> lines = absl::StrSplit(header, '\n');
  for (std::size_t i = 0; i + 1 < lines.size(); ++i) {
    if (!lines[i].starts_with(stanza_head)) continue;
    const std::string share = from_base64(lines[i].substr(stanza_head.size()));
    const std::string box = from_base64(lines[i + 1]);
    if (share.size() != crypto_scalarmult_BYTES || box.size() != file_key_bytes + tag_bytes) continue;
    for (const age_key& secret : identities)
      if (const auto key = wrapping_key(secret.data(), raw(share), share + public_of(secret.data())))
        if (auto file_key = unsealed(*key, box)) return file_key;
  }
  return std::nullopt;
}

/// Decodes Bech32 (BIP 173).
std::optional<age_key> decode_key(const std::string& given, const std::string& prefix) {
  constexpr std::string_view digits = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
  constexpr std::size_t key_and_checksum_digits = 58;
  const std::string text = absl::AsciiStrToLower(given);
  if (!text.starts_with(prefix + '1') || text.size() != prefix.size() + 1 + key_and_checksum_digits)
    return std::nullopt;
  std::uint32_t sum = 1;
  const auto add = [&sum](std::uint32_t digit) {
    std::uint32_t top = sum >> 25;
    sum = (sum & 0x1ffffff) << 5 ^ digit;
    for (const std::uint32_t generator : {0x3b6a57b2U, 0x26508e6dU, 0x1ea119faU, 0x3d4233ddU, 0x2a1462b3U}) {
      if ((top & 1) != 0) sum ^= generator;
      top >>= 1;
    }
  };
  for (const char c : prefix) add(static_cast<unsigned char>(c) >> 5U);
  add(0);
  for (const char c : prefix) add(static_cast<unsigned char>(c) & 31U);
  age_key key{};
  for (std::size_t bit = 0; const char c : text.substr(prefix.size() + 1)) {
    const std::size_t digit = digits.find(c);
    if (digit == std::string_view::npos) return std::nullopt;
    add(static_cast<std::uint32_t>(digit));
    for (int n = 4; n >= 0 && bit != 8 * key.size(); --n, ++bit) key[bit / 8] |= (digit >> n & 1) << (7 - bit % 8);
  }
  return sum == 1 ? std::optional(key) : std::nullopt;
}

/// No error quotes the file, which may hold a secret.
result<> read_key_file(const std::string& path, const std::string& prefix, const std::string& wanted, age_keys& into) {
  if (path.starts_with("AGE-SECRET-KEY-"))
    return misused("a secret key does not belong on the command line. Expected a file with " + wanted);
  const auto text = coro::read_text_file(path, chunk_bytes);
  if (!text) return misused(path + ": " + text.error().message() + ". Expected a file with " + wanted);
  const std::size_t before = into.size();
  for (const auto whole : absl::StrSplit(*text, '\n')) {
    const std::string line(absl::StripAsciiWhitespace(absl::StripPrefix(whole, "\xef\xbb\xbf")));
    if (line.empty() || line.front() == '#') continue;
    const auto key = decode_key(line, prefix);
    if (!key) return misused(path + " has a line that is not " + wanted);
    into.push_back(*key);
  }
  return into.size() != before ? result<>() : misused(path + " lacks " + wanted);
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

result<age_keys> read_recipients(std::span<const std::string> texts) {
  if (sodium_init() < 0) return unavailable("the machine has no source of random numbers");
  const std::string wanted = "an X25519 public key of age, as 'age-keygen -y' prints it";
  age_keys all;
  for (const std::string& text : texts) {
    if (const auto key = decode_key(text, "age"))
      all.push_back(*key);
    else if (text.starts_with("age1") && text.find_first_of("./") == std::string::npos)
      return misused(text + " is not " + wanted);
    else if (auto read = read_key_file(text, "age", wanted, all); !read)
      return read.error();
  }
  for (const age_key& key : all)
    if (!wrapping_key(key.data(), key.data(), "")) return misused("a public key has no secret key");
  return all;
}

result<age_keys> read_identities(std::span<const std::string> paths) {
  if (sodium_init() < 0) return unavailable("the machine has no source of random numbers");
  age_keys all;
  for (const std::string& path : paths)
    if (auto read = read_key_file(path, "age-secret-key-", "a secret key of age-keygen, without a passphrase", all);
        !read)
      return read.error();
  return all;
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
    header += std::string(stanza_head) + unpadded_base64(share) + '\n' + unpadded_base64(sealed(*key, file_key)) + '\n';
  }
  header += "---";
  const std::string salt = random_bytes(salt_bytes);
  out_ += header + ' ' + header_mac(file_key, header) + '\n' + salt;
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
  if (identities_.empty()) return misused("it is encrypted. Name the file of its secret key with --identity");
  const auto file_key = unwrap(header, identities_);
  if (!file_key) return misused("it is encrypted to another key than those of --identity, or its header is damaged");
  const std::string mac = header_mac(*file_key, header);
  if (end != header.size() + 1 + mac.size() || sodium_memcmp(&waiting_[header.size() + 1], mac.data(), mac.size()) != 0)
    return damaged("its age header is damaged");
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
  const auto plain = unsealed(key_, chunk, chunks_++, is_last);
  return plain ? sink_(*plain) : damaged("its encrypted content is damaged or truncated");
}

} // namespace quorumd::archive
