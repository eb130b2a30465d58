#pragma once

#include "coro/clock.hpp"
#include "wire/request_error.hpp"

#include <cstddef>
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

} // namespace quorumd::node
