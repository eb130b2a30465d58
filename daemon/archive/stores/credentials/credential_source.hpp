#pragma once

#include "coro/task.hpp"
#include "daemon/archive/failure.hpp"

#include <optional>

namespace quorumd::archive {

struct s3_credentials {
  std::string id;
  std::string secret;
  std::string token{};
  std::optional<std::uint64_t> expires_ms{}; ///< since 1970

  friend bool operator==(const s3_credentials&, const s3_credentials&) = default;
};

/// Provides credentials. Its errors never contain a secret. Belongs to one loop.
class credential_source {
 public:
  virtual ~credential_source() = default;
  [[nodiscard]] virtual coro::task<result<s3_credentials>> get() = 0;
  /// Tells a source with a cache that the store no longer accepts these credentials.
  virtual void refused(const s3_credentials& /*stale*/) {}
};

} // namespace quorumd::archive
