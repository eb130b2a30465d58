#include "daemon/archive/stores/credentials/credential_cache.hpp"

#include <absl/cleanup/cleanup.h>
#include <algorithm>

namespace quorumd::archive {

bool credential_cache::is_valid() const {
  return held_ && (!held_->expires_ms || clock_.unix_ms() < *held_->expires_ms);
}

bool credential_cache::is_due() const {
  using namespace std::chrono_literals;
  if (!held_->expires_ms || loop_.now() < next_try_at_) return false;
  const std::uint64_t margin_ms = std::min<coro::duration>(5min, loop_.now() - fetched_at_) / 1ms;
  return clock_.unix_ms() + margin_ms >= *held_->expires_ms;
}

coro::task<result<s3_credentials>> credential_cache::get() {
  while (is_renewing_ && !is_valid()) co_await await_renewal();
  if (is_valid() && (is_renewing_ || !is_due())) co_return *held_;
  co_return co_await renew();
}

void credential_cache::refused(const s3_credentials& stale) {
  if (held_ == stale) held_.reset();
}

coro::task<result<s3_credentials>> credential_cache::renew() {
  is_renewing_ = true;
  const absl::Cleanup wake_others = [this] { // also after a cancellation
    is_renewing_ = false;
    for (coro::event& each : waiting_) each.set();
  };
  auto fresh = co_await origin_->get();
  if (!fresh) {
    next_try_at_ = loop_.now() + std::chrono::seconds(10);
    if (is_valid()) co_return *held_;
    co_return fresh;
  }
  held_ = *fresh;
  fetched_at_ = next_try_at_ = loop_.now();
  // The store judges them even if they seem expired, because this machine's clock may be wrong.
  co_return fresh;
}

coro::task<void> credential_cache::await_renewal() {
  const auto own = waiting_.emplace(waiting_.end(), loop_);
  const absl::Cleanup leave = [this, own] { waiting_.erase(own); };
  co_await own->wait();
}

} // namespace quorumd::archive
