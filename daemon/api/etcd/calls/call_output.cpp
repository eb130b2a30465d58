#include "daemon/api/etcd/calls/call_output.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::api::etcd {

call_output::~call_output() {
  for (auto& [id, c] : calls_) count_end(c, grpc_code::canceled);
}

void call_output::send(std::int32_t id, std::span<const std::byte> message) {
  const call* const c = calls_.find(id);
  if (c == nullptr) return;
  ++counts_of(*c).sent;
  service_.metrics().calls.sent_bytes += message.size();
  c->sink->send(id, message);
}

void call_output::send_piece(std::int32_t id, std::span<const std::byte> piece, std::size_t repeated) {
  QUORUMD_INVARIANT(repeated <= piece.size(), "only bytes of the piece are repeated");
  const call* const c = calls_.find(id);
  if (c == nullptr) return;
  service_.metrics().calls.sent_bytes += piece.size() - repeated;
  c->sink->send_piece(id, piece);
}

void call_output::end(std::int32_t id, const grpc_status& s) {
  call* const c = calls_.find(id);
  if (c == nullptr) return;
  count_end(*c, s.code);
  c->sink->end(id, s);
}

void call_output::finish(std::int32_t id, const grpc_status& s) {
  if (call* const c = calls_.find(id)) c->stage = call_stage::ended;
  end(id, s);
}

void call_output::cut_off(std::int32_t id, const grpc_status& s) {
  call* const c = calls_.find(id);
  if (c == nullptr) return;
  c->stage = call_stage::ended;
  count_end(*c, s.code);
  c->sink->cut_off(id, s);
}

bool call_output::take_back(std::int32_t id) {
  const call* const c = calls_.find(id);
  return c != nullptr && c->sink->take_back(id);
}

void call_output::count_start(call& c) {
  if (!std::exchange(c.counted, true)) ++counts_of(c).started;
}

void call_output::count_sent(std::int32_t id) {
  if (const call* const c = calls_.find(id)) ++counts_of(*c).sent;
}

void call_output::count_end(call& c, grpc_code code) {
  if (!std::exchange(c.counted, false)) return;
  service_.metrics().calls.times[c.head.what].record(service_.loop().now() - c.began);
  ++counts_of(c).ended[std::min(static_cast<std::size_t>(code), call_counts::codes - 1)];
}

} // namespace quorumd::api::etcd
