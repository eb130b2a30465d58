#include "daemon/api/session/memory_budget.hpp"

#include <algorithm>

namespace quorumd::api {
namespace {

/// Each client may ask for so much although others use all memory. It is enough for health and status.
constexpr std::size_t least_asked = 1024;
/// A guest may send a request of this size although guests use their whole share.
constexpr std::size_t least_for_guests = 4096;

} // namespace

bool memory_budget::may_ask() const {
  const auto own = [this](const shared_pool& pool) {
    return std::max(std::min(session_.options.queue_bytes_max / 2, left_in(pool)), least_asked);
  };
  if (request_bytes_ >= own(session_.memory.requests)) return false;
  if (replies_.held() < own(session_.memory.replies)) return true;
  return replies_.has_headroom() && (!session_.guest.is_guest() || session_.memory.replies.left_for_guests() != 0);
}

bool memory_budget::has_room_for(std::size_t more, std::size_t held) {
  if (more > session_.memory.requests.left()) return false;
  // A client must be able to log in while guests use their whole share.
  if (held + more <= least_for_guests) return true;
  const bool is_examined = session_.guest.is_examined(); // first, because the verdict may come meanwhile
  if (more <= left_in(session_.memory.requests)) return true;
  // A user's first request arrives together with its token.
  if (!is_examined || more > session_.memory.requests.left_for_examined()) return false;
  borrowed_ = true;
  return true;
}

void memory_budget::left(std::size_t reply_bytes) {
  replies_.give(reply_bytes);
  offer_room();
  session_.connection.room_came();
}

void memory_budget::offer_room() {
  if (!replies_.take_wish()) return;
  session_.node.room_returned();
  session_.protocol->reply_room_came();
}

} // namespace quorumd::api
