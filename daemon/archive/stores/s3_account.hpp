#pragma once

#include "coro/net.hpp"
#include "daemon/archive/failure.hpp"

#include <map>

namespace quorumd::archive {

/// Empty ones come from the usual variables and files of AWS's tools.
struct s3_options {
  std::string endpoint;
  std::string region;
  std::string style; ///< `path` or `virtual`
  std::string authorities;
};

struct s3_location {
  coro::endpoint server;
  std::string host;   ///< for the header
  std::string root;   ///< the path before a key: `/` or `/BUCKET/`
  std::string prefix; ///< empty, or it ends with a slash
  std::string region;
  std::string authorities; ///< empty: the system's
};

/// `url` is s3://BUCKET/PREFIX.
[[nodiscard]] result<s3_location> locate_s3(const std::string& url, const s3_options& given);

struct s3_credentials {
  std::string id;
  std::string secret;
  std::string token;
};

/// Reads variables and files, and never asks a metadata service.
[[nodiscard]] result<s3_credentials> find_credentials();

struct s3_request {
  std::string method;
  std::string key{};
  std::map<std::string, std::string> query{};
  std::string_view body{};
  std::string range{};
};

/// The head of the HTTP request, with a signature of version 4.
[[nodiscard]] std::string signed_head(const s3_request& r, const s3_location& at, const s3_credentials& by,
                                      std::uint64_t unix_ms);

} // namespace quorumd::archive
