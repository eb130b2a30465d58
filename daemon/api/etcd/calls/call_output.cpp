#include "daemon/api/etcd/calls/call_output.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::api::etcd {

call_output::~call_output() {
  for (auto& [id, c] : calls_) count_end(c, grpc_code::canceled);
}

void call_output::answer(std::int32_t id, std::span<const std::byte> message) {
  count_sent(id);
  service_.metrics().calls.sent_bytes += message.size();
  to_.answer(id, message);
}

void call_output::add(std::int32_t id, std::span<const std::byte> piece) {
  add_again(id, piece, 0);
}

void call_output::add_again(std::int32_t id, std::span<const std::byte> piece, std::size_t repeated) {
  service_.metrics().calls.sent_bytes += piece.size() - repeated;
  to_.add(id, piece);
}

void call_output::end(std::int32_t id, const grpc_status& s) {
  if (call* const c = calls_.find(id)) count_end(*c, s.code);
  to_.end(id, s);
}

void call_output::finish(std::int32_t id, const grpc_status& s) {
  if (call* const c = calls_.find(id)) c->stage = call_stage::ended;
  end(id, s);
}

void call_output::cut_off(std::int32_t id, const grpc_status& s) {
  if (call* const c = calls_.find(id)) {
    c->stage = call_stage::ended;
    count_end(*c, s.code);
  }
  to_.cut_off(id, s);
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
