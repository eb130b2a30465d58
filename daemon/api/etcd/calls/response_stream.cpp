#include "daemon/api/etcd/calls/response_stream.hpp"

namespace quorumd::api::etcd {

/// Waits until half of the limit is free, so that there is enough to send for a wake-up.
void response_stream::sent(std::size_t bytes) {
  const std::size_t before = unsent_.fetch_sub(bytes);
  QUORUMD_INVARIANT(bytes <= before, "a transport reports only bytes that the stream has made");
  if (is_blocked_ && before - bytes <= unsent_max_ / 2) capacity_freed();
}

void response_stream::capacity_freed() {
  outbox_.session().loop.assert_here();
  if (!is_blocked_.exchange(false)) return;
  outbox_.session().node.call([self = shared_from_this()](node::keyspace&) {
    if (!self->has_ended_) self->resume();
  });
}

void response_stream::cancel() {
  outbox_.session().loop.assert_here();
  outbox_.session().node.call([self = shared_from_this()](node::keyspace&) { self->finish(nullptr); });
}

void response_stream::fail(const grpc_status& s) {
  outbox_.session().loop.assert_here();
  outbox_.session().node.call([self = shared_from_this(), s](node::keyspace&) { self->finish(&s); });
}

bool response_stream::has_capacity(std::size_t bytes) {
  bytes += message_overhead;
  const auto fits = [&] {
    const std::size_t held = unsent_ + promised_;
    return (held == 0 || held + bytes <= unsent_max_) && outbox_.admits_events(bytes, held, window_);
  };
  if (fits()) return true;
  is_blocked_ = true;
  return fits(); // bytes may have left between the first check and the flag
}

void response_stream::promise(std::size_t bytes) {
  promised_ += bytes + message_overhead;
  outbox_.backpressure().expect(bytes);
}

reservation response_stream::reserve_for_join(std::size_t bytes) {
  pool& joins = outbox_.session().shared.join_bytes;
  if (joins.available() != 0) return joins.reserve(bytes);
  is_blocked_ = true;
  outbox_.backpressure().block();
  return {};
}

/// The reservations go first, because the connection and its tenant's budget may end as soon as the slot returns.
void response_stream::finish(const grpc_status* s) {
  if (std::exchange(has_ended_, true)) return;
  the_keyspace().assert_here();
  leave_group();
  slot_.memory.release();
  outbox_.reply(the_keyspace(), slot_.to, [&](wire::byte_buffer& out) {
    if (s != nullptr) stage_end(out, slot_.to.id, *s);
  });
}

} // namespace quorumd::api::etcd
