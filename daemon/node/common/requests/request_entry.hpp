#pragma once

#include "daemon/node/common/requests/request.hpp"

#include <functional>

namespace quorumd::node {

/// The way into a keyspace for its own parts. Belongs to the group's loop.
class request_entry {
 public:
  virtual ~request_entry() = default;

  /// Both let a request in, as one of a client.
  virtual void admit(write_request r) = 0;
  virtual void admit(read_request r) = 0;
  /// Runs the function in the next turn.
  virtual void later(std::function<void()> f) = 0;
};

} // namespace quorumd::node
