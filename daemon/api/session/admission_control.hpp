#pragma once

#include "daemon/api/session/memory_budget.hpp"
#include "daemon/api/session/reply_outbox.hpp"
#include "daemon/api/session/session_context.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace quorumd::api {

/// Bounds the requests and the lasting calls that one connection has in flight. Each takes a place until it is
/// answered. A function that gives no place has refused the request `id`. Belongs to the connection's loop.
class admission_control {
 public:
  admission_control(const session_context& s, const memory_budget& budget, node::reply_sink& sink)
      : session_(s)
      , budget_(budget)
      , sink_(sink) {}

  // --- places that the group's answer returns ---
  /// A closed `default` serves only requests that are `for_all`.
  [[nodiscard]] bool admit(std::uint64_t id, bool urgent = false, bool for_all = false);
  /// For a request that continues an answer. It may exceed the limits.
  void admit_again();
  /// For a call that lasts, until reply_outbox::release(). It takes `held` bytes of the memory for watches, and does
  /// not count towards inflight_max.
  [[nodiscard]] std::optional<node::reply_to> hold_place(std::uint64_t id, std::size_t held);
  /// Keeps the connection alive until reply_outbox::release().
  [[nodiscard]] node::reply_to pin();
  void release(const answered& came);

  // --- places for requests and lasting calls that the group does not answer ---
  [[nodiscard]] bool take_place(std::uint64_t id) { return admit(id, false, true); }
  void leave_place();
  [[nodiscard]] bool take_lasting_place(std::uint64_t id, std::size_t held);
  void leave_lasting_place(std::size_t held);

  /// Whether this connection may have one more request under way. An eighth of the places is left for further steps of
  /// calls that need several.
  [[nodiscard]] bool has_place() const {
    return inflight_ < session_.options.inflight_max - session_.options.inflight_max / 8;
  }
  /// Whether guests are short of room, and the group is about to say whether this client is one.
  [[nodiscard]] bool awaits_its_standing() const;
  [[nodiscard]] bool has_requests() const { return inflight_ != 0; }
  /// The requests since the last call, also refused ones.
  [[nodiscard]] std::size_t take_arrived() { return std::exchange(arrived_, 0); }
  [[nodiscard]] bool idle() const { return inflight_ == 0 && lasting_ == 0; }

 private:
  [[nodiscard]] bool is_welcome(std::uint64_t id, bool for_all) const;
  [[nodiscard]] bool admit_lasting(std::uint64_t id, std::size_t held);

  const session_context& session_;
  const memory_budget& budget_;
  node::reply_sink& sink_;
  std::size_t inflight_ = 0; ///< includes requests that wait for service::submit()
  std::size_t lasting_ = 0;
  std::size_t arrived_ = 0;
};

} // namespace quorumd::api
