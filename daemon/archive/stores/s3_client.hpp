#pragma once

#include "coro/entropy.hpp"
#include "daemon/archive/stores/retry_schedule.hpp"
#include "daemon/archive/stores/s3_signature.hpp"
#include "daemon/archive/stores/store_clock.hpp"

namespace quorumd::archive {

/// Signs requests to one bucket, and repeats them through an outage of four times the context's `silence_max`. Several
/// coroutines of the loop may use it.
class s3_client {
 public:
  /// Checks the settings, and sends no request. `url` is s3://BUCKET/PREFIX.
  [[nodiscard]] static result<std::unique_ptr<s3_client>> open(http_context with, coro::entropy& entropy,
                                                               const std::string& url, const s3_options& given);

  [[nodiscard]] const s3_location& location() const { return at_; }
  /// Succeeds with a status 2xx, or with 416 for a range after the object's end.
  [[nodiscard]] coro::task<result<http_response>> call(s3_request r);

 private:
  struct attempt {
    result<http_response> outcome;
    s3_fault fault = s3_fault::permanent; ///< for a failure
    std::string retry_after{};
  };

  s3_client(http_context with, coro::entropy& entropy, s3_location at)
      : with_(with)
      , entropy_(entropy)
      , at_(std::move(at))
      , clock_(with.loop.timers().the_clock()) {}

  [[nodiscard]] coro::task<attempt> try_once(const s3_request* r);
  [[nodiscard]] attempt unanswered(const failure& why) const;

  const http_context with_;
  coro::entropy& entropy_;
  const s3_location at_;
  store_clock clock_;
  std::unique_ptr<credential_source> credentials_;
  std::unique_ptr<http_client> http_;
  bool has_answered_ = false;
};

} // namespace quorumd::archive
