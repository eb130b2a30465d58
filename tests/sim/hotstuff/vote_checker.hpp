#pragma once

#include "tests/sim/cluster.hpp"
#include "tests/sim/hotstuff/hotstuff_plan.hpp"

#include <map>
#include <memory>
#include <span>
#include <utility>

namespace quorumd::sim {

/// No correct key signs two votes in one round. A crash may lose a vote that nobody has seen, and that one is void.
class vote_checker {
 public:
  vote_checker(const hotstuff_plan& p, cluster& c)
      : plan_(p)
      , cluster_(c) {}

  /// The member's keys for one start. They report each vote that they sign or verify.
  [[nodiscard]] std::shared_ptr<const hotstuff::crypto> keys_for(const member_plan& m, std::uint64_t start);
  /// Another member has the signature of this text.
  void seen(node_id signer, std::span<const std::byte> text) { note(signer, text, 0); }

 private:
  class watched_keys;
  struct given {
    hotstuff::bytes block;
    std::uint64_t start = 0; ///< 0: another member has seen it
  };

  void note(node_id signer, std::span<const std::byte> text, std::uint64_t start);

  const hotstuff_plan& plan_;
  cluster& cluster_;
  std::map<std::pair<node_id, hotstuff::bytes>, given> votes_; ///< by the text without the block
};

} // namespace quorumd::sim
