#include "daemon/archive/stores/retry_schedule.hpp"

#include "consensus/types/number.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::archive {

s3_fault fault_of(unsigned status, std::string_view code) {
  using enum s3_fault;
  static constexpr std::pair<std::string_view, s3_fault> by_code[] = {
      {"SlowDown", throttled},
      {"Throttling", throttled},
      {"ThrottlingException", throttled},
      {"KMS.ThrottlingException", throttled},
      {"RequestThrottled", throttled},
      {"RequestLimitExceeded", throttled},
      {"BandwidthLimitExceeded", throttled},
      {"RequestTimeout", transient},
      {"InternalError", transient},
      {"ServiceUnavailable", transient},
      {"OperationAborted", transient},
      {"PriorRequestNotComplete", transient},
      // The next three mean that the body was damaged on its way.
      {"BadDigest", transient},
      {"IncompleteBody", transient},
      {"XAmzContentSHA256Mismatch", transient},
      {"RequestTimeTooSkewed", wrong_time},
      {"RequestExpired", wrong_time},
      {"RequestInTheFuture", wrong_time},
      {"SignatureDoesNotMatch", wrong_time},
      {"ExpiredToken", stale_credentials},
      {"InvalidToken", stale_credentials},
      {"TokenRefreshRequired", stale_credentials},
      {"InvalidAccessKeyId", stale_credentials}};
  for (const auto& [known, fault] : by_code)
    if (known == code) return fault;
  if (status == 429) return throttled;
  // 501 and 505 mean that the store lacks a feature, and 507 that it is full.
  if (status == 501 || status == 505 || status == 507) return permanent;
  // A failed response with status 200 and no code was cut off.
  return status >= 500 || status == 408 || (status == 200 && code.empty()) ? transient : permanent;
}

std::optional<coro::duration> retry_schedule::pause_after(s3_fault fault, std::string_view retry_after,
                                                          coro::time_point now, std::uint64_t random) {
  using namespace std::chrono_literals;
  constexpr int attempts_least = 4;
  constexpr coro::duration unreachable_budget = 2s;
  constexpr coro::duration backoff_max = 5s;

  if (fault == s3_fault::permanent) return std::nullopt;
  if (fault == s3_fault::wrong_time || fault == s3_fault::stale_credentials) {
    bool& was_tried = fault == s3_fault::wrong_time ? has_corrected_time_ : has_renewed_credentials_;
    return std::exchange(was_tried, true) ? std::nullopt : std::optional<coro::duration>(0s);
  }
  if (!first_failure_) first_failure_ = now;
  const coro::duration left = *first_failure_ + (fault == s3_fault::unreachable ? unreachable_budget : budget_) - now;
  if (++failures_ >= attempts_least && left <= 0s) return std::nullopt;

  const coro::duration first = fault == s3_fault::throttled ? 500ms : 100ms;
  const coro::duration half = std::min(first * (1 << std::min(failures_ - 1, 10)), backoff_max) / 2;
  const coro::duration backoff = half + half * static_cast<int>(random % 1001) / 1000;
  const std::uint32_t asked_s = parse_number<std::uint32_t>(retry_after).value_or(0); // the header may have a date
  return std::max(backoff, std::min<coro::duration>(std::chrono::seconds(asked_s), left));
}

} // namespace quorumd::archive
