#pragma once

#include "consensus/hotstuff/byte_cursor.hpp"
#include "daemon/ledger/annex.hpp"

#include <cstdint>
#include <optional>

namespace quorumd::ledger {

/// The text by which a member pledges that it can vote with the weights that became due in the block `since`.
[[nodiscard]] hotstuff::bytes pledge_text(const hotstuff::digest& chain, hotstuff::block_height since, const pledge& p);

/// Remembers why the epoch should end, from pledge_level on: for new weights, or for a member that cannot vote in it.
class handover {
 public:
  /// A correct member passes on only the pledges of the last seconds. This bounds the age of those that a faulty one
  /// has saved, or that have waited for large writes.
  static constexpr std::uint64_t pledge_age_ms_max = 30'000;
  /// A new epoch costs a few round trips, so a faulty member must not ask for one too often.
  static constexpr std::uint64_t rejoin_every_ms = 30'000;

  [[nodiscard]] static handover read(hotstuff::byte_reader& from);
  void write(hotstuff::byte_writer& to) const;

  /// New weights became due in this block; 0: none are due. Pledges count only for that block.
  void await_pledges(hotstuff::block_height since) { due_since_ = since; }
  [[nodiscard]] hotstuff::block_height due_since() const { return due_since_; }

  void ask_rejoin(hotstuff::view_number in) { rejoin_view_ = in; }
  /// From which log time on that view may end with its epoch. Nothing: nobody has asked for that.
  [[nodiscard]] std::optional<std::uint64_t> rejoin_due_ms(hotstuff::view_number in) const;
  void rejoined(std::uint64_t now_ms) { rejoined_ms_ = now_ms; }
  /// The log's time went back to this.
  void set_back(std::uint64_t now_ms);

 private:
  hotstuff::block_height due_since_;
  hotstuff::view_number rejoin_view_;
  std::uint64_t rejoined_ms_ = 0;
};

} // namespace quorumd::ledger
