#include "daemon/api/etcd/calls/call_table.hpp"

#include "daemon/api/etcd/encoding/grpc_text.hpp"

#include <algorithm>
#include <format>
#include <string>
#include <utility>

namespace quorumd::api::etcd {
namespace {

/// The memory of a call with its HTTP/2 stream. It counts for calls that last, and for others if a connection has more
/// than calls_uncharged.
constexpr std::size_t call_bytes = 1024;
constexpr std::size_t calls_uncharged = 1000;
constexpr std::size_t guests_calls_uncharged = 100;

} // namespace

call& call_table::open(std::int32_t id) {
  auto spare = spare_.take();
  if (spare) spare->key() = id;
  call& c = spare ? calls_.insert(std::move(*spare)).position->second : calls_[id];
  c.id = id;
  c.began = c.since = service_.read_at();
  c.head.by = service_.options().own;
  return c;
}

std::optional<grpc_status> call_table::admit(call& c) {
  const std::size_t uncharged = service_.rights().guest().is_guest() ? guests_calls_uncharged : calls_uncharged;
  if (calls_.size() - lasting_ <= uncharged) return std::nullopt;
  c.memory = service_.shared().request_bytes.reserve(call_bytes);
  if (service_.admission().available_in(service_.shared().request_bytes) == 0) return no_memory_for_request();
  return std::nullopt;
}

/// Calls that last may use only a part of a connection's streams, so that short calls always find one.
std::optional<grpc_status> call_table::admit_lasting(call& c) {
  const std::size_t streams = service_.options().streams_max;
  if (lasting_ >= streams - std::max<std::size_t>(streams / 8, 1))
    return grpc_status{grpc_code::resource_exhausted,
                       std::format("etcdserver: this connection has {} watches and other long calls, as many as "
                                   "limits.streams_per_connection_max allows; use another connection for more",
                                   lasting_)};
  if (service_.rights().guest().is_guest() &&
      service_.admission().available_in(service_.shared().watch_bytes) < call_bytes)
    return no_memory_for_guests();
  QUORUMD_INVARIANT(!c.may_last, "a call starts once");
  c.memory = service_.shared().watch_bytes.reserve(call_bytes);
  c.may_last = true;
  ++lasting_;
  return std::nullopt;
}

void call_table::close(call& c) {
  drop_body(c);
  if (c.may_last) --lasting_;
  auto node = calls_.extract(c.id);
  std::string body = std::move(node.mapped().body);
  node.mapped() = {};
  node.mapped().body = std::move(body); // drop_body() has left at most a small buffer
  spare_.give(std::move(node));
}

std::optional<grpc_status> call_table::append(call& c, std::span<const std::byte> bytes) {
  const std::size_t most = message_bytes_max(service_.options()) + prefix_bytes;
  if (const std::size_t received = c.body.size() + bytes.size(); received > most) {
    drop_body(c);
    return grpc_status{grpc_code::resource_exhausted, std::format("grpc: received message larger than max ({} vs. {})",
                                                                  received, most - prefix_bytes)};
  }
  // Incomplete requests have a limit for each client, and one for all clients. Its puts leave room for its renewals.
  const bool is_renewal = renews(c.head.what);
  const std::size_t own_limit = service_.options().queue_bytes_max / 2 + (is_renewal ? 2 * most : most);
  if (body_bytes_ + bytes.size() > own_limit || !service_.admission().buffer(c.body_memory, bytes.size(), is_renewal)) {
    drop_body(c);
    return no_memory_for_request();
  }
  c.body.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  body_bytes_ += bytes.size();
  return std::nullopt;
}

void call_table::consume(call& c, std::size_t bytes) {
  if (bytes == 0) return;
  drop_front(c.body, bytes);
  c.body_memory.shrink(bytes);
  body_bytes_ -= bytes;
}

} // namespace quorumd::api::etcd
