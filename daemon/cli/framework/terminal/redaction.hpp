#pragma once

#include <string>
#include <string_view>

namespace quorumd::cli {

/// Replaces age's secret keys and PEM's private keys by a placeholder. A key may be cut off, escaped, or in any case.
/// JSON stays valid.
[[nodiscard]] std::string without_secret_keys(std::string_view message);

} // namespace quorumd::cli
