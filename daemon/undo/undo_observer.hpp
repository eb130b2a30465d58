#pragma once

#include "consensus/storage/storage_error.hpp"
#include "daemon/client/client.hpp"

#include <cstdint>
#include <string_view>
#include <variant>

namespace quorumd::client {

/// Why an undo has stopped: the cluster, or the plan's file. `std::monostate`: it has not.
using undo_failure = std::variant<std::monostate, call_error, storage::error>;

/// Follows an undo for its user.
class undo_observer {
 public:
  virtual ~undo_observer() = default;
  /// So many keys were compared or written. `share` is negative if the total is unknown.
  virtual void progress(double /*share*/, std::uint64_t /*keys*/) {}
  /// The deletions since the preview are compacted, so a key that was created and deleted meanwhile may return.
  virtual void deletions_missed() {}
  /// The step stays in the plan.
  virtual void too_large(std::string_view /*key*/, const call_error&) {}
};

} // namespace quorumd::client
