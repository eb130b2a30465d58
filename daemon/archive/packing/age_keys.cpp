#include "daemon/archive/packing/age_keys.hpp"

#include "coro/text_file.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <cstdint>
#include <format>
#include <optional>
#include <sodium.h>

namespace quorumd::archive {

namespace {

// Keys are written in Bech32 (BIP 173).
constexpr std::string_view bech32_digits = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
constexpr std::size_t key_digits = 52;
constexpr std::size_t checksum_digits = 6;
constexpr std::string_view public_prefix = "age";
constexpr std::string_view secret_prefix = "age-secret-key-";
constexpr std::size_t key_file_bytes_max = std::size_t{64} * 1024;

class bech32_checksum {
 public:
  explicit bech32_checksum(std::string_view prefix) {
    for (const char c : prefix) add(static_cast<unsigned char>(c) >> 5U);
    add(0);
    for (const char c : prefix) add(static_cast<unsigned char>(c) & 31U);
  }
  void add(std::uint32_t digit) {
    std::uint32_t top = sum_ >> 25;
    sum_ = (sum_ & 0x1ffffff) << 5 ^ digit;
    for (const std::uint32_t generator : {0x3b6a57b2U, 0x26508e6dU, 0x1ea119faU, 0x3d4233ddU, 0x2a1462b3U}) {
      if ((top & 1) != 0) sum_ ^= generator;
      top >>= 1;
    }
  }
  /// 0 after a text with the right checksum.
  [[nodiscard]] std::uint32_t remainder() const { return sum_ ^ 1; }

 private:
  std::uint32_t sum_ = 1;
};

std::optional<age_key> decode_key(const std::string& given, std::string_view prefix) {
  const std::string text = absl::AsciiStrToLower(given);
  if (!text.starts_with(std::string(prefix) + '1') || text.size() != prefix.size() + 1 + key_digits + checksum_digits)
    return std::nullopt;
  bech32_checksum sum(prefix);
  age_key key{};
  for (std::size_t bit = 0; const char c : text.substr(prefix.size() + 1)) {
    const std::size_t digit = bech32_digits.find(c);
    if (digit == std::string_view::npos) return std::nullopt;
    sum.add(static_cast<std::uint32_t>(digit));
    for (int n = 4; n >= 0 && bit != 8 * key.size(); --n, ++bit) key[bit / 8] |= (digit >> n & 1) << (7 - bit % 8);
  }
  return sum.remainder() == 0 ? std::optional(key) : std::nullopt;
}

/// The content of a key's file may stand where its name belongs, and no message may repeat it.
bool has_secret_key(const std::string& argument) {
  return absl::AsciiStrToLower(argument).contains(std::string(secret_prefix) + '1');
}

/// No error quotes the file, which may hold a secret.
result<> read_key_file(const std::string& path, std::string_view prefix, const std::string& wanted, age_keys& into) {
  if (has_secret_key(path))
    return misused(
        std::format("a secret key does not belong on the command line. Expected the name of a file with {}", wanted));
  const auto text = coro::read_text_file(path, key_file_bytes_max);
  if (!text) return misused(std::format("{}: {}. Expected a file with {}", path, text.error().message(), wanted));
  const std::size_t before = into.size();
  for (const auto whole : absl::StrSplit(*text, '\n')) {
    const std::string line(absl::StripAsciiWhitespace(whole));
    if (line.empty() || line.front() == '#') continue;
    const auto key = decode_key(line, prefix);
    if (!key) return misused(std::format("{} has a line that is not {}", path, wanted));
    into.push_back(*key);
  }
  return into.size() != before ? result<>() : misused(std::format("{} lacks {}", path, wanted));
}

} // namespace

result<age_keys> read_recipients(std::span<const std::string> texts) {
  if (sodium_init() < 0) return unavailable("the machine has no source of random numbers");
  const std::string wanted = "an X25519 public key of age, as 'age-keygen -y' prints it";
  age_keys all;
  for (const std::string& text : texts) {
    if (const auto key = decode_key(text, public_prefix))
      all.push_back(*key);
    else if (text.starts_with("age1") && text.find_first_of("./") == std::string::npos && !has_secret_key(text))
      return misused(std::format("{} is not {}", text, wanted));
    else if (auto read = read_key_file(text, public_prefix, wanted, all); !read)
      return read.error();
  }
  for (age_key product{}; const age_key& key : all) // a point of low order gives zero
    if (crypto_scalarmult(product.data(), key.data(), key.data()) != 0)
      return misused("a public key has no secret key");
  return all;
}

result<age_keys> read_identities(std::span<const std::string> paths) {
  if (sodium_init() < 0) return unavailable("the machine has no source of random numbers");
  age_keys all;
  for (const std::string& path : paths)
    if (auto read = read_key_file(path, secret_prefix, "a secret key of age-keygen, without a passphrase", all); !read)
      return read.error();
  return all;
}

std::string recipient_text(const age_key& key) {
  std::string text = std::string(public_prefix) + '1';
  bech32_checksum sum(public_prefix);
  for (std::size_t n = 0; n != key_digits; ++n) {
    std::uint32_t digit = 0;
    for (std::size_t bit = 5 * n; bit != 5 * n + 5; ++bit)
      digit = digit << 1 | (bit < 8 * key.size() ? key[bit / 8] >> (7 - bit % 8) & 1U : 0U);
    sum.add(digit);
    text += bech32_digits[digit];
  }
  for (std::size_t n = 0; n != checksum_digits; ++n) sum.add(0);
  for (std::size_t n = checksum_digits; n-- != 0;) text += bech32_digits[sum.remainder() >> (5 * n) & 31U];
  return text;
}

} // namespace quorumd::archive
