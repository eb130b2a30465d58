#pragma once

#include "daemon/api/etcd/call_counts.hpp"
#include "daemon/api/etcd/call_table.hpp"
#include "daemon/api/etcd/carrier.hpp"
#include "daemon/api/service.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

namespace quorumd::api::etcd {

/// Passes messages and ends of calls to the connection, and counts them for metrics. It takes ids, because a call may
/// be closed before its answer comes. Belongs to the connection's loop.
class call_output final : public carrier {
 public:
  call_output(service& s, call_table& calls, carrier& to)
      : service_(s)
      , calls_(calls)
      , to_(to) {}
  /// Counts the remaining calls as cancelled.
  ~call_output();
  call_output(const call_output&) = delete;
  call_output& operator=(const call_output&) = delete;

  [[nodiscard]] bool is_open(std::int32_t id) const override { return to_.is_open(id); }
  void answer(std::int32_t id, std::span<const std::byte> message) override;
  void add(std::int32_t id, std::span<const std::byte> piece) override;
  void end(std::int32_t id, const grpc_status& s) override;
  void cut_off(std::int32_t id, const grpc_status& s) override;
  [[nodiscard]] std::size_t window_of(std::int32_t id) const override { return to_.window_of(id); }
  [[nodiscard]] bool take_back(std::int32_t id) override { return to_.take_back(id); }
  void take_plain_reply(std::int32_t id, std::string_view reply) override { to_.take_plain_reply(id, reply); }
  void no_place() override { to_.no_place(); }
  void run(coro::task<void> t) override { to_.run(std::move(t)); }
  void said() override { to_.said(); }

  /// As add(), but the first `repeated` bytes were counted before take_back().
  void add_again(std::int32_t id, std::span<const std::byte> piece, std::size_t repeated);
  /// Ends the call, and ignores the rest of its request.
  void finish(std::int32_t id, const grpc_status& s);

  void count_start(call& c);
  void count_received(const call& c) { ++counts_of(c).received; }
  /// Counts a message. Only one that add() sends needs this call.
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
