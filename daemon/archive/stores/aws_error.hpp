#pragma once

#include "daemon/archive/stores/http_exchange.hpp"

namespace quorumd::archive {

/// The error in a response of S3 or STS.
struct aws_error {
  std::string code; ///< empty if the body has none
  std::string text; ///< one short line for the operator

  /// A server may repeat parts of the request, so the text omits the request's `token`.
  [[nodiscard]] static aws_error in(const http_response& answer, const std::string& token);
};

} // namespace quorumd::archive
