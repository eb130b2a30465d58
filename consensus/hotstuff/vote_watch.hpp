#pragma once

#include "consensus/hotstuff/notary.hpp"

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

namespace quorumd::hotstuff {

/// Remembers the latest votes of each member, and keeps the evidence against members that voted twice in a round.
class vote_watch {
 public:
  vote_watch(const notary& n, std::vector<evidence> kept)
      : notary_(n)
      , accusations_(std::move(kept)) {}

  /// The vote need not be verified: only a conflict costs a check.
  void note(const seat& of, const vote& v);
  /// Takes evidence from another member. False if it proves nothing.
  [[nodiscard]] bool take(const seat& against, const evidence& e);
  /// Forgets the members that have left.
  void keep_only(const committee& c);

  /// At most one for each member.
  [[nodiscard]] const std::vector<evidence>& accusations() const { return accusations_; }
  /// The accusations since the last call.
  [[nodiscard]] std::vector<evidence> take_new() { return std::exchange(new_, {}); }

 private:
  static constexpr std::size_t remembered = 32; ///< votes of each member

  [[nodiscard]] bool is_accused(node_id id) const;

  const notary& notary_;
  std::map<node_id, std::vector<vote>> votes_; ///< the oldest first
  std::vector<evidence> accusations_;
  std::vector<evidence> new_;
};

} // namespace quorumd::hotstuff
