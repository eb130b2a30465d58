#pragma once

#include "coro/clock.hpp"

#include <optional>
#include <string_view>

namespace quorumd::archive {

/// Why an attempt has failed.
enum class s3_fault : std::uint8_t {
  unreachable,       ///< no answer or no credentials, and the store has never answered: probably a wrong setting
  transient,         ///< a broken connection, or a fault of the store
  throttled,         ///< the store asks for fewer requests
  wrong_time,        ///< the signature's time may be too far from the store's
  stale_credentials, ///< new credentials may be accepted
  permanent,
};

/// Classifies a failed response by its HTTP status and S3's error code.
[[nodiscard]] s3_fault fault_of(unsigned status, std::string_view code);

/// Decides whether and when one request is repeated. The pauses double, and are partly random, as in AWS's SDKs. The
/// SDKs count attempts. This class counts time, because a request that fails for good discards a whole upload.
class retry_schedule {
 public:
  /// `budget` counts from the first failure. A transient fault gets four attempts, however long they take.
  explicit retry_schedule(coro::duration budget)
      : budget_(budget) {}

  /// The pause before the next attempt, or nothing if the request has failed. `retry_after` is the response's header.
  [[nodiscard]] std::optional<coro::duration> pause_after(s3_fault fault, std::string_view retry_after,
                                                          coro::time_point now, std::uint64_t random);

 private:
  const coro::duration budget_;
  std::optional<coro::time_point> first_failure_;
  int failures_ = 0;
  bool has_corrected_time_ = false;
  bool has_renewed_credentials_ = false;
};

} // namespace quorumd::archive
