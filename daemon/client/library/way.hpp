#pragma once

#include "daemon/client/client.hpp"
#include "wire/tls/context.hpp"

#include <quorumd/v1/types.hpp>

#include <chrono>
#include <memory>
#include <string>

namespace quorumd::library {

/// A user's options, checked, and with their files read.
struct way {
  client::client_options options;
  std::shared_ptr<const tls::live_context> tls; ///< null: plain
  std::chrono::milliseconds timeout;
  std::shared_ptr<std::string> jwt; ///< `options` reads it, on the library's loop
};

// Both fail with v1::errc::invalid.
void check_jwt(const std::string& jwt, const std::string& user);
[[nodiscard]] way way_of(const v1::options& o, const std::string& keyspace);

} // namespace quorumd::library
