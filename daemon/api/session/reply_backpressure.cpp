#include "daemon/api/session/reply_backpressure.hpp"

namespace quorumd::api {

/// The last large reply may exceed the share, so the headroom must be larger than one.
void reply_backpressure::add_headroom() {
  QUORUMD_INVARIANT(own_.used() == 0, "the headroom is set before the group's loop reads it");
  headroom_ = (std::size_t{2} << 20) + own_.own_limit() / 4;
}

/// Waits until half of the share is free, so that the reply is large enough for a wake-up.
bool reply_backpressure::try_unblock() {
  return is_blocked_.load() && 2 * own_.used() < share() && is_blocked_.exchange(false);
}

/// A client that holds next to nothing gets a small reply whatever the others hold.
bool reply_backpressure::fits_headroom(std::size_t total) const {
  return total < own_.own_limit() + headroom_ && (total <= 2 * small_bytes || shared_.admits_small_reply());
}

bool reply_backpressure::admits_small(std::size_t staged, std::size_t bytes) const {
  constexpr std::size_t scarce_bytes_max = std::size_t{32} * 1024;
  if (bytes > scarce_bytes_max && shared_.reply_bytes.is_nearly_full()) return false;
  return fits_headroom(own_.used() + staged + estimated_ + bytes);
}

bool reply_backpressure::admits(std::size_t staged, kind k) const {
  const auto fits = [&] {
    if (k == kind::any) return own_.used() + staged + estimated_ < share();
    // One event can go to all clients, and must leave the end of the pool to reads.
    if (k != kind::pageable && shared_.reply_bytes.is_nearly_full()) return false;
    return 4 * (own_.used() + staged) < static_cast<std::size_t>(k) * share();
  };
  if (fits()) return true;
  block();
  return fits();
}

bool reply_backpressure::admits_events(std::size_t staged, std::size_t bytes, std::size_t unsent,
                                       std::size_t window) const {
  const std::size_t made = std::max(staged, expected_); // several calls may be promised an event before one gets it
  if (admits(made, unsent == 0 ? kind::events : kind::backlog)) return true;
  return unsent == 0 && bytes <= window && admits_small(made, bytes);
}

void reply_backpressure::expect(std::size_t bytes) {
  expected_ += bytes;
  if (expected_ - expected_early_.amount() >= small_bytes) expected_early_.resize(expected_);
}

reservation reply_backpressure::end_turn(std::size_t staged) {
  reservation made = own_.reserve(staged);
  expected_ = 0;
  expected_early_.release();
  return made;
}

bool reply_backpressure::admits_estimate(std::size_t bytes) const {
  if (bytes < small_bytes || shared_.admits_estimate()) return true;
  block();
  return false;
}

void reply_backpressure::add_estimate(std::size_t bytes) {
  estimated_ += bytes;
  if (bytes >= small_bytes) large_estimates_.grow(bytes);
}

void reply_backpressure::remove_estimate(std::size_t bytes) {
  QUORUMD_INVARIANT(bytes <= estimated_, "the group removes only estimates that it has added");
  estimated_ -= bytes;
  if (bytes >= small_bytes) large_estimates_.shrink(bytes);
}

} // namespace quorumd::api
