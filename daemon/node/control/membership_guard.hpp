#pragma once

#include "consensus/raft/core.hpp"
#include "coro/fatal.hpp"
#include "daemon/node/common/members/peer_map.hpp"
#include "daemon/node/common/members/peer_registry.hpp"
#include "daemon/node/state/applier.hpp"

#include <cstdint>
#include <string>

namespace quorumd::node {

/// Decides which data directories may take part, and whether this node is still a member. Belongs to the first group's
/// loop.
class membership_guard {
 public:
  struct options {
    log_index joined_at;             ///< see raft::options::joined_at
    log_index recovered;             ///< known committed at the start
    std::uint64_t goodbye_ticks = 0; ///< from the removal to the stop
  };
  struct dependencies {
    const wire::local_identity& self;
    const raft::core& core;
    const raft::soft_state& soft; ///< as it was announced last
    const applier& state;
    peer_map& peers;
    peer_registry& streams;
    coro::fatal_hook& fatal;
  };
  membership_guard(const options& o, const dependencies& d)
      : options_(o)
      , deps_(d) {}

  /// Refuses the connected members whose data directory is void, and stops this node if its own is.
  void check();
  /// Another member said that this node was removed by the change at that index.
  void told_removed(log_index by);
  /// Called a few times a second. Stops this node some time after its removal. True when it has just learned of it.
  [[nodiscard]] bool maintain(std::uint64_t tick);

  /// Whether this node learned that it is no member any more.
  [[nodiscard]] bool is_removed() const { return removed_at_ != 0; }
  /// By which change this node was removed, in words.
  [[nodiscard]] std::string removal() const;

 private:
  [[nodiscard]] bool applied_removal() const;

  const options options_;
  const dependencies deps_;
  std::uint64_t removed_at_ = 0; ///< tick; 0: this node is a member
  log_index removed_by_;         ///< as other members say; 0: none says so
};

} // namespace quorumd::node
