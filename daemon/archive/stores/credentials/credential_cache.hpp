#pragma once

#include "coro/event.hpp"
#include "daemon/archive/stores/credentials/credential_source.hpp"
#include "daemon/archive/stores/store_clock.hpp"

#include <list>
#include <memory>

namespace quorumd::archive {

/// Keeps the credentials of another source, and renews them five minutes before they expire, or at half of a shorter
/// life. While renewals fail, the old credentials serve until they expire. Concurrent callers share one renewal.
class credential_cache final : public credential_source {
 public:
  credential_cache(coro::loop& loop, const store_clock& clock, std::unique_ptr<credential_source> origin)
      : loop_(loop)
      , clock_(clock)
      , origin_(std::move(origin)) {}

  coro::task<result<s3_credentials>> get() override;
  void refused(const s3_credentials& stale) override;

 private:
  [[nodiscard]] bool is_valid() const;
  [[nodiscard]] bool is_due() const;
  [[nodiscard]] coro::task<result<s3_credentials>> renew();
  [[nodiscard]] coro::task<void> await_renewal();

  coro::loop& loop_;
  const store_clock& clock_;
  const std::unique_ptr<credential_source> origin_;
  std::optional<s3_credentials> held_;
  coro::time_point fetched_at_;
  coro::time_point next_try_at_; ///< applies only while the held credentials are valid
  bool is_renewing_ = false;
  std::list<coro::event> waiting_; ///< one for each caller in await_renewal()
};

} // namespace quorumd::archive
