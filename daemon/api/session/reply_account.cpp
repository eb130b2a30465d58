#include "daemon/api/session/reply_account.hpp"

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

/// The last large reply may exceed the share, so the headroom must be larger than one.
void reply_account::add_headroom() {
  headroom_ = (std::size_t{2} << 20) + own_max_ / 4;
}

/// A client that holds next to nothing gets a small reply whatever the others hold.
bool reply_account::fits_headroom(std::size_t total) const {
  return total < own_max_ + headroom_ && (total <= 2 * small_bytes || pool_.has_headroom());
}

bool reply_account::has_headroom_for(std::size_t staged, std::size_t bytes) const {
  constexpr std::size_t scarce_bytes_max = std::size_t{32} * 1024;
  if (bytes > scarce_bytes_max && pool_.nearly_full()) return false;
  return fits_headroom(held() + staged + reserved_ + bytes);
}

bool reply_account::has_room(std::size_t staged, kind k) const {
  const auto room = [&] {
    if (k == kind::any) return held() + staged + reserved_ < share();
    // One event can go to all clients, and must leave the end of the pool to reads.
    if (k != kind::pageable && pool_.nearly_full()) return false;
    return 4 * (held() + staged) < static_cast<std::size_t>(k) * share();
  };
  if (room()) return true;
  wish_ = true;
  return room(); // give() may have run between the first check and the wish
}

bool reply_account::has_room_for_events(std::size_t staged, std::size_t bytes, std::size_t unsent,
                                        std::size_t window) const {
  const std::size_t made = std::max(staged, expected_); // several calls may be promised an event before one gets it
  if (has_room(made, unsent == 0 ? kind::events : kind::backlog)) return true;
  return unsent == 0 && bytes <= window && has_headroom_for(made, bytes);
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
