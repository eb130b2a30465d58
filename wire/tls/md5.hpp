#pragma once

#include <string>
#include <string_view>

namespace quorumd::tls {

/// The 16 bytes of the MD5, for protocols that demand it as a checksum. Empty if OpenSSL's configuration forbids MD5.
[[nodiscard]] std::string md5(std::string_view bytes);

} // namespace quorumd::tls
