#include "daemon/cli/console/url_text.hpp"

#include "config/values.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/number.hpp"
#include "wire/http1/target.hpp"

namespace quorumd::cli {

std::string url_encoded(std::string_view bytes) {
  std::string out;
  out.reserve(bytes.size());
  for (const char c : bytes) {
    const auto b = static_cast<unsigned char>(c);
    const bool plain = (b >= 'a' && b <= 'z') || (b >= 'A' && b <= 'Z') || (b >= '0' && b <= '9') || b == '-' ||
                       b == '.' || b == '_' || b == '~';
    if (plain)
      out += c;
    else
      append_percent_escape(out, b);
  }
  return out;
}

std::optional<std::string> url_decoded(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    const auto byte = byte_of_hex(text.substr(i + 1, 2));
    if (!byte) return std::nullopt;
    out += static_cast<char>(*byte);
    i += 2;
  }
  return out;
}

std::optional<std::string> url_query::text(std::string_view name) const {
  const auto value = http1::parameter_of(text_, name);
  return value ? url_decoded(*value) : std::nullopt;
}

std::optional<std::uint64_t> url_query::number(std::string_view name) const {
  const auto digits = text(name);
  return digits ? parse_number(*digits) : std::nullopt;
}

} // namespace quorumd::cli
