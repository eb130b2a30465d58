#pragma once

#include "consensus/hotstuff/committee.hpp"

#include <cstdint>
#include <map>

namespace quorumd::hotstuff {

/// Knows on which votes a leader can count. A member may hold a batch and not vote. A block with that batch would then
/// wait for the members that still lack it, and delay all other writes.
class vote_record {
 public:
  explicit vote_record(millis timeout)
      : timeout_(timeout) {}

  /// This leader has offered a block to these members.
  void proposed(const committee& c, millis now);
  void voted(node_id member);
  /// A block has waited for long, and the member has withheld its vote although it claims all batches.
  void withheld(node_id member, millis now);

  [[nodiscard]] bool is_dependable(node_id member, millis now) const;

 private:
  struct entry {
    std::uint64_t unanswered = 0; ///< proposals since its last vote
    millis owes_since{};          ///< the first of them
    millis suspect_until{};
  };

  millis timeout_;
  std::map<node_id, entry> members_;
};

} // namespace quorumd::hotstuff
