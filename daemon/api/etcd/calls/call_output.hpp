#pragma once

#include "daemon/api/etcd/calls/call_table.hpp"
#include "daemon/api/etcd/calls/carrier.hpp"
#include "daemon/api/session/call_counts.hpp"
#include "daemon/api/session/service.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

namespace quorumd::api::etcd {

/// Passes messages and ends of calls to their sinks, and counts them for metrics. It takes ids, because a call may
/// be closed before its answer comes. Belongs to the connection's loop.
class call_output {
 public:
  call_output(service& s, call_table& calls, carrier& to)
      : service_(s)
      , calls_(calls)
      , to_(to) {}
  /// Counts the remaining calls as cancelled.
  ~call_output();
  call_output(const call_output&) = delete;
  call_output& operator=(const call_output&) = delete;

  [[nodiscard]] carrier& transport() const { return to_; }

  // See message_sink. They do nothing for a closed call.
  void send(std::int32_t id, std::span<const std::byte> message);
  /// The first `repeated` bytes were counted before take_back().
  void send_piece(std::int32_t id, std::span<const std::byte> piece, std::size_t repeated = 0);
  void end(std::int32_t id, const grpc_status& s);
  void cut_off(std::int32_t id, const grpc_status& s);
  [[nodiscard]] bool take_back(std::int32_t id);

  /// Ends the call, and ignores the rest of its request.
  void finish(std::int32_t id, const grpc_status& s);

  void count_start(call& c);
  void count_received(const call& c) { ++counts_of(c).received; }
  /// Counts a message. Only one that send_piece() sends needs this call.
  void count_sent(std::int32_t id);
  /// Only the first end of a started call counts.
  void count_end(call& c, grpc_code code);

 private:
  [[nodiscard]] call_counts::of_method& counts_of(const call& c) { return service_.metrics().calls[c.head.what]; }

  service& service_;
  call_table& calls_;
  carrier& to_;
};

} // namespace quorumd::api::etcd
