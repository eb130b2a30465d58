#pragma once

#include "coro/clock.hpp"
#include "wire/request_error.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace quorumd::node {

/// A place where requests of clients wait. Each request ends: with its answer, at its deadline, or when the node stops.
/// Belongs to the group's loop.
class request_queue {
 public:
  virtual ~request_queue() = default;

  /// Requests that wait.
  [[nodiscard]] virtual std::size_t size() const = 0;
  /// Requests that a node which stops lets finish, within its grace.
  [[nodiscard]] virtual std::size_t finishing() const { return size(); }
  /// Fails the requests whose deadline has passed or whose client is gone.
  virtual void expire(coro::time_point now) = 0;
  /// Fails the requests that were certainly not carried out. The others stay.
  virtual void refuse(wire::request_errc /*why*/, std::string_view /*detail*/) {}
  /// Answers every request: the node stops.
  virtual void end() = 0;
};

/// The places where requests wait, in the order in which their requests are given up.
enum class waits_for : std::uint8_t {
  commit,     ///< proposed, and not applied yet
  leader,     ///< forwarded
  keyspace,   ///< the hash of a password, the index or the turn of a read, or a change of a lease
  proposal,   ///< a leader, or its turn to be proposed
  signatures, ///< the other members' signatures for its receipt; only HotStuff has this place
};

/// Lists every place where requests of a group wait, so that deadlines, refusals and the shutdown reach each request.
/// Belongs to the group's loop.
class request_queues {
 public:
  /// Every place that the ordering has gets its queue before the first turn.
  void set(waits_for place, request_queue& q) { all_[static_cast<std::size_t>(place)] = &q; }
  [[nodiscard]] request_queue& operator[](waits_for place) const { return *all_[static_cast<std::size_t>(place)]; }

  /// A request with that deadline may begin to wait.
  void expect(coro::time_point deadline) { ticks_from_ = std::min(ticks_from_, deadline); }
  /// From when on the queues need periodic work: from the first deadline, or the first `at_latest`, since they were
  /// empty. Never, while they are empty.
  [[nodiscard]] coro::time_point needs_ticks_from(coro::time_point at_latest) {
    const bool any_waits = std::ranges::any_of(present(), [](const request_queue* q) { return q->size() != 0; });
    ticks_from_ = any_waits ? std::min(ticks_from_, at_latest) : coro::time_point::max();
    return ticks_from_;
  }
  /// Whether a node that stops has no request left to finish.
  [[nodiscard]] bool finished() const {
    return std::ranges::all_of(present(), [](const request_queue* q) { return q->finishing() == 0; });
  }
  void expire(coro::time_point now) {
    for (request_queue* q : present()) q->expire(now);
  }
  void refuse(wire::request_errc why, std::string_view detail) {
    for (request_queue* q : present()) q->refuse(why, detail);
  }
  void end() {
    for (request_queue* q : present()) q->end();
  }

 private:
  [[nodiscard]] std::span<request_queue* const> present() const {
    return std::span(all_).first(all_.size() - (all_.back() == nullptr ? 1 : 0));
  }

  std::array<request_queue*, static_cast<std::size_t>(waits_for::signatures) + 1> all_{};
  coro::time_point ticks_from_ = coro::time_point::max();
};

} // namespace quorumd::node
