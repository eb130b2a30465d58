#pragma once

#include "wire/http1/server.hpp"

#include <string_view>
#include <vector>

namespace quorumd::api {

/// A response in any version of HTTP.
struct http_response {
  unsigned status = 200;
  std::string_view type{};
  std::string_view body{};
  http1::header extra{}; ///< without a name: none
};

/// The response's headers, besides its type and its length. Pages of `cors_origin` may read the response; empty: only
/// those of this node.
[[nodiscard]] std::vector<http1::header> headers_of(const http_response& r, std::string_view cors_origin);

} // namespace quorumd::api
