#pragma once

#include <string>

namespace quorumd::tls {

/// Implemented by streams whose client can name the server that it wants (SNI).
class named_server {
 public:
  virtual ~named_server() = default;
  [[nodiscard]] virtual const std::string& server_name() const = 0;
};

} // namespace quorumd::tls
