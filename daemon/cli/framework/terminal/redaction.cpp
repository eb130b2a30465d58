#include "daemon/cli/framework/terminal/redaction.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>

namespace quorumd::cli {
namespace {

// Both functions take a text in lower case, and return the length of the key at its beginning, or 0.

std::size_t age_key_bytes(std::string_view text) {
  if (!text.starts_with("age-secret-key-")) return 0;
  return std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-"), text.size());
}

std::size_t pem_key_bytes(std::string_view text) {
  constexpr std::string_view label_end = "private key-----";
  constexpr std::size_t first_line_bytes_max = 64;
  if (!text.starts_with("-----begin ")) return 0;
  const std::size_t label = text.substr(0, first_line_bytes_max).find(label_end);
  if (label == std::string_view::npos) return 0;
  // A key that was cut off ends with its quotation, or with the message.
  text = text.substr(0, text.find_first_of("'\"`"));
  const std::size_t last = text.find(label_end, label + 1);
  return last != std::string_view::npos ? last + label_end.size() : text.find_last_not_of('\\') + 1;
}

} // namespace

std::string without_secret_keys(std::string_view message) {
  const std::string lower = absl::AsciiStrToLower(std::string(message));
  std::string out;
  for (std::size_t at = 0; at != message.size();) {
    const std::string_view rest = std::string_view(lower).substr(at);
    const std::size_t key_bytes = std::max(age_key_bytes(rest), pem_key_bytes(rest));
    out += key_bytes == 0 ? message.substr(at, 1) : "(a secret key)";
    at += std::max<std::size_t>(key_bytes, 1);
  }
  return out;
}

} // namespace quorumd::cli
