#pragma once

#include "consensus/hotstuff/blocks.hpp"
#include "consensus/hotstuff/byte_cursor.hpp"
#include "daemon/ledger/charter.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::ledger {

/// The text by which a member of one charter endorses the next. Both are given by their hashes.
[[nodiscard]] std::string endorsement_text(const digest& former, const digest& next);

/// A charter that is no longer in force.
struct ancestor {
  bytes encoded;
  std::vector<hotstuff::seat_signature> endorsements; ///< its members' signatures of its successor
};

/// The former charters, each with the proof of its successor. So somebody who knows the hash of an early charter can
/// trust the one in force. It begins with the last charter before pledge_level.
class lineage {
 public:
  /// Above this, the oldest charters are dropped.
  static constexpr std::size_t bytes_max = std::size_t{1024} * 1024;

  [[nodiscard]] static lineage read(hotstuff::byte_reader& from);
  void write(hotstuff::byte_writer& to) const;

  /// Keeps a member's signature of the successor, if it is valid and needed.
  void endorse(const hotstuff::verifier& tools, const charter& now, const digest& successor, node_id member,
               const hotstuff::signature& s);
  /// The quorum no longer approves that successor.
  void drop_endorsements() { endorsements_.clear(); }
  /// The endorsed successor replaces this charter.
  void retire(const charter& former);

  /// Whether more than a third of the weight has endorsed the successor.
  [[nodiscard]] bool is_endorsed(const charter& now) const;
  [[nodiscard]] bool needs_endorsement_of(const charter& now, node_id member) const;
  /// The oldest first.
  [[nodiscard]] const std::vector<ancestor>& ancestors() const { return *ancestors_; }

 private:
  [[nodiscard]] hotstuff::seat_set endorsers() const;

  std::shared_ptr<const std::vector<ancestor>> ancestors_ = std::make_shared<std::vector<ancestor>>();
  std::vector<hotstuff::seat_signature> endorsements_;
};

} // namespace quorumd::ledger
