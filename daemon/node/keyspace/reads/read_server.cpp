#include "daemon/node/keyspace/reads/read_server.hpp"

namespace quorumd::node {

read_request* read_server::next() {
  while (read_request* const r = queue_.next()) {
    if (has_left(r->to)) {
      if (r->begun) --begun_;
      sinks_.failed(r->to, request_errc::timeout); // nobody hears it
      queue_.spent(0, true);
      continue;
    }
    if (r->begun) return r;
    // Counts, renewals and health checks have small replies, which need no room. Other reads need at least the room
    // for a cursor, which is about as large as the request.
    const bool room = r->range.count_only || !r->answers || has_room_for(r->to, r->to.held_bytes);
    const bool one_key = r->transaction.empty() && r->range.range_end.empty(); // done at once
    if (room && (one_key || begun_ < begun_max)) return r;
    queue_.block();
  }
  return nullptr;
}

void read_server::served(read_request& r, const slice& s) {
  if (s.waits) return queue_.block();
  const bool was_begun = std::exchange(r.begun, !s.done);
  begun_ = begun_ - was_begun + r.begun;
  queue_.spent(read_cost + s.bytes, s.done);
  if (was_begun && s.done) queue_.unblock(); // another may begin
}

void read_server::begin_anew() {
  queue_.for_each([](read_request& r) {
    r.begun = false;
    r.under_way.reset();
  });
  begun_ = 0;
  queue_.unblock();
}

void read_server::expire(coro::time_point now, std::string_view detail) {
  queue_.erase_if([&](const read_request& r) {
    if (!has_left(r.to) && r.deadline > now) return false;
    if (r.begun) --begun_;
    sinks_.failed(r.to, request_errc::timeout, detail);
    return true;
  });
  queue_.unblock();
}

void read_server::clear(request_errc why) {
  begun_ = 0;
  queue_.erase_if([&](const read_request& r) {
    sinks_.failed(r.to, why);
    return true;
  });
}

} // namespace quorumd::node
