#pragma once

#include "daemon/kv/result.hpp"

#include <cstdint>

namespace quorumd::client {

/// The revision to which an undo leads back, or why there is none.
struct undo_goal {
  enum class obstacle : std::uint8_t {
    none,
    no_such_revision,
    time_unknown,    ///< the history has no times for it
    time_ambiguous,  ///< the cluster's clock went back
    store_was_empty, ///< a time before the first write is more likely a mistake than a wish to delete everything
    compacted,
  };
  obstacle why = obstacle::none;
  revision at{};
};

[[nodiscard]] undo_goal goal_at_revision(revision at, const kv::history_facts& history, revision current);
/// The state at the beginning of that second.
[[nodiscard]] undo_goal goal_at_time(kv::unix_seconds then, const kv::history_facts& history, revision current);

} // namespace quorumd::client
