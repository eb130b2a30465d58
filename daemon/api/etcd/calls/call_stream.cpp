#include "daemon/api/etcd/calls/call_stream.hpp"

namespace quorumd::api::etcd {

void call_stream::room_came() {
  if (!ended_) resume();
}

void call_stream::close() {
  finish(nullptr);
}

void call_stream::end(const grpc_status& s) {
  finish(&s);
}

/// Only the first call has an effect.
void call_stream::finish(const grpc_status* s) {
  if (ended_) return;
  ended_ = true;
  give_up();
  outbox_.reply(the_keyspace(), place_, [&](wire::byte_buffer& out) {
    if (s != nullptr) stage_end(out, id_, *s);
  });
}

bool call_stream::has_room(std::size_t bytes) {
  const auto room = [&] {
    const std::size_t held = window_.unsent() + promised_;
    return (held == 0 || held + bytes <= window_.unsent_max()) &&
           outbox_.has_room_for_events(bytes, held, window_.credit());
  };
  if (room()) return true;
  window_.want_room();
  return room(); // bytes may have left between the first check and the flag
}

bool call_stream::reserve(std::size_t bytes) {
  if (outbox_.session().memory.joins.left() == 0) {
    window_.want_room();
    outbox_.account().wish();
    return false;
  }
  outbox_.session().memory.joins.take(bytes);
  return true;
}

} // namespace quorumd::api::etcd
