#include "daemon/cli/console/url_text.hpp"

#include "consensus/types/number.hpp"
#include "wire/uri/uri.hpp"

namespace quorumd::cli {

std::optional<std::string> url_query::text(std::string_view name) const {
  const std::vector<std::string> values = uri::values_of(text_, name);
  return values.empty() ? std::nullopt : uri::decoded(values.front());
}

std::optional<std::uint64_t> url_query::number(std::string_view name) const {
  const auto digits = text(name);
  return digits ? parse_number(*digits) : std::nullopt;
}

} // namespace quorumd::cli
