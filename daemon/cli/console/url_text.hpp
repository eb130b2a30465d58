#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::cli {

/// The parameters of a query, `a=1&b=2`.
class url_query {
 public:
  explicit url_query(std::string_view text)
      : text_(text) {}
  /// The decoded value. Nothing if the parameter is missing or invalid.
  [[nodiscard]] std::optional<std::string> text(std::string_view name) const;
  /// Nothing if the parameter is missing or not a number.
  [[nodiscard]] std::optional<std::uint64_t> number(std::string_view name) const;

 private:
  std::string_view text_;
};

} // namespace quorumd::cli
