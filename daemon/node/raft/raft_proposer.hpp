#pragma once

#include "consensus/raft/core.hpp"
#include "consensus/types/chunk.hpp"
#include "daemon/node/common/requests/proposer.hpp"
#include "daemon/node/state/applier.hpp"

#include <vector>

namespace quorumd::node {

/// Appends to the log of a Raft core.
class raft_proposer final : public proposer {
 public:
  /// The state says whether all members understand the caller of a command.
  raft_proposer(raft::core& core, const applier& state)
      : core_(core)
      , state_(state) {}

  using proposer::propose;
  [[nodiscard]] bool propose(std::span<const kv::command> commands) override;
  [[nodiscard]] bool propose(entry_kind kind, std::span<const std::byte> payload) override;

 private:
  raft::core& core_;
  const applier& state_;
  chunk_arena arena_;
  std::vector<proposal> batch_;
};

} // namespace quorumd::node
