#pragma once

#include "daemon/node/common/requests/command_log.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/readiness.hpp"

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

/// A keyspace lends this to its parts.
struct keyspace_context : turn_context {
  applier& state;
  readiness& ready;
  command_log& log;
  request_entry& entry;
};

} // namespace quorumd::node
