#pragma once

#include <optional>
#include <string_view>

namespace quorumd::http1 {

/// The parts of a request's target. Proxies send a whole address, which also has the host.
struct request_target {
  std::string_view host{}; ///< empty: the target has none
  std::string_view path{};
  std::string_view query{};
};
[[nodiscard]] request_target target_of(std::string_view text);

/// Whether the query has this parameter with this value: `exclude=NOSPACE`.
[[nodiscard]] bool has_parameter(std::string_view query, std::string_view pair);
/// The value of the first parameter with that name, not decoded.
[[nodiscard]] std::optional<std::string_view> parameter_of(std::string_view query, std::string_view name);

} // namespace quorumd::http1
