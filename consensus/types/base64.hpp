#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumd {

/// The forms of RFC 4648.
enum class base64_form : std::uint8_t {
  padded,   ///< as in etcd's JSON and in HTTP
  unpadded, ///< as in the headers of age
  url,      ///< with `-` and `_`, and without padding, as in JWTs
};

[[nodiscard]] std::string to_base64(std::string_view bytes, base64_form form = base64_form::padded);
[[nodiscard]] std::string to_base64(std::span<const std::byte> bytes);

/// Only the alphabet of the form counts: padding is optional, and white space is skipped.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text, base64_form form = base64_form::padded);
/// Returns nothing unless to_base64() gives this very text.
[[nodiscard]] std::optional<std::string> from_canonical_base64(std::string_view text,
                                                               base64_form form = base64_form::padded);

} // namespace quorumd
