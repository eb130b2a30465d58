#include "consensus/types/hex.hpp"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <boost/algorithm/hex.hpp>

#include <array>
#include <charconv>

namespace quorumd {

std::string hex64(std::uint64_t value) {
  return absl::StrCat(absl::Hex(value, absl::kZeroPad16));
}

std::string short_hex(std::uint64_t value) {
  return absl::StrCat(absl::Hex(value));
}

void append_hex_escape(std::string& out, std::uint8_t byte) {
  std::array text{'\\', 'x', '0', '0'};
  std::to_chars(text.data() + (byte < 16 ? 3 : 2), text.data() + text.size(), byte, 16);
  out.append(text.data(), text.size());
}

std::string hex_of_bytes(std::string_view bytes) {
  return absl::BytesToHexString({bytes.data(), bytes.size()});
}

std::string hex_of_bytes(std::span<const std::byte> bytes) {
  return absl::BytesToHexString({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

/// The decoder of Debian 12's Abseil does not check the digits.
bool decode_hex(std::string_view text, std::span<std::byte> out) {
  if (text.size() != 2 * out.size()) return false;
  try {
    boost::algorithm::unhex(text.begin(), text.end(), reinterpret_cast<unsigned char*>(out.data()));
    return true;
  } catch (const boost::algorithm::hex_decode_error&) {
    return false;
  }
}

} // namespace quorumd
