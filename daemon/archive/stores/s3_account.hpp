#pragma once

#include "daemon/archive/stores/aws_settings.hpp"
#include "daemon/archive/stores/http_client.hpp"

namespace quorumd::archive {

/// Empty ones come from the usual variables and files of AWS's tools.
struct s3_options {
  std::string endpoint{};
  std::string region{};
  std::string style{}; ///< `path` or `virtual`
  std::string authorities{};
};

struct s3_location {
  http_route route;
  std::string root;   ///< the path before a key: `/` or `/BUCKET/`
  std::string prefix; ///< empty, or it ends with a slash
  std::string region;
  http_headers encryption; ///< for the requests that create an object
};

/// `url` is s3://BUCKET/PREFIX.
[[nodiscard]] result<s3_location> locate_s3(const std::string& url, const s3_options& given,
                                            const aws_settings& settings);

} // namespace quorumd::archive
