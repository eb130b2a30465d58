#include "consensus/types/base64.hpp"

#include <absl/strings/escaping.h>

namespace quorumd {

std::string to_base64(std::string_view bytes, base64_form form) {
  const absl::string_view from(bytes.data(), bytes.size());
  std::string text = form == base64_form::url ? absl::WebSafeBase64Escape(from) : absl::Base64Escape(from);
  if (form == base64_form::unpadded) text.erase(text.find_last_not_of('=') + 1);
  return text;
}

std::string to_base64(std::span<const std::byte> bytes) {
  return to_base64(std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

std::optional<std::string> from_base64(std::string_view text, base64_form form) {
  const absl::string_view from(text.data(), text.size());
  std::string bytes;
  if (form == base64_form::url ? absl::WebSafeBase64Unescape(from, &bytes) : absl::Base64Unescape(from, &bytes))
    return bytes;
  return std::nullopt;
}

std::optional<std::string> from_canonical_base64(std::string_view text, base64_form form) {
  std::optional<std::string> bytes = from_base64(text, form);
  if (bytes && to_base64(*bytes, form) != text) bytes.reset();
  return bytes;
}

} // namespace quorumd
