#pragma once

#include "daemon/archive/stores/credentials/credential_source.hpp"
#include "daemon/archive/stores/s3_account.hpp"

namespace quorumd::archive {

struct s3_request {
  std::string method;
  std::string key{};
  std::map<std::string, std::string> query{};
  http_headers headers{};
  std::string_view body{};
};

/// The HTTP request, with a signature of version 4.
[[nodiscard]] http_request signed_request(const s3_request& r, const s3_location& at, const s3_credentials& by,
                                          std::uint64_t unix_ms);

} // namespace quorumd::archive
