#include "daemon/api/reply_account.hpp"

#include <utility>

namespace quorumd::api {

void reply_account::take(std::size_t bytes) {
  held_ += bytes;
  pool_.take(bytes);
}

void reply_account::give(std::size_t bytes) {
  pool_.give(bytes);
  held_ -= bytes;
}

/// Waits until half of the share is free, so that the reply is large enough for a wake-up.
bool reply_account::take_wish() {
  return wish_.load() && 2 * held() < share() && wish_.exchange(false);
}

bool reply_account::has_room(std::size_t staged) const {
  const auto room = [&] { return held() + staged + reserved_ < share(); };
  if (room()) return true;
  wish_ = true;
  return room(); // give() may have run between the first check and the wish
}

void reply_account::expect(std::size_t bytes) {
  expected_ += bytes;
  if (expected_ - taken_early_ < small_bytes) return;
  pool_.take(expected_ - taken_early_);
  taken_early_ = expected_;
}

void reply_account::settle(std::size_t staged) {
  take(staged);
  expected_ = 0;
  if (taken_early_ != 0) pool_.give(std::exchange(taken_early_, 0));
}

void reply_account::reserve(std::size_t bytes) {
  reserved_ += bytes;
  if (bytes >= small_bytes) pool_.reserve(bytes);
}

void reply_account::unreserve(std::size_t bytes) {
  reserved_ -= bytes;
  if (bytes >= small_bytes) pool_.unreserve(bytes);
}

bool reply_account::can_reserve(std::size_t bytes) const {
  if (bytes < small_bytes || pool_.can_reserve()) return true;
  wish_ = true;
  return false;
}

} // namespace quorumd::api
