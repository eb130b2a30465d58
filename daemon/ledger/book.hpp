#pragma once

#include "consensus/hotstuff/byte_cursor.hpp"
#include "consensus/hotstuff/chain_state.hpp"
#include "daemon/ledger/annex.hpp"
#include "daemon/ledger/charter.hpp"
#include "daemon/ledger/handover.hpp"
#include "daemon/ledger/lineage.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace quorumd::ledger {

/// A clock that goes back by more than this was wrong.
inline constexpr std::uint64_t setback_ms = 5000;

/// Reads the committed blocks before the store does. It decides which batches count, keeps the log's time and the
/// approvals, and ends epochs. It is a pure function of the blocks.
class book {
 public:
  struct outcome {
    std::vector<hotstuff::batch_ref> counted;
    bool ends_epoch = false;
    bool new_charter = false;
    bool snapshot_due = false;
    bool set_back = false; ///< the log's time or a member's clock; never below quota_level
    /// A quorum has approved a charter that this version cannot read. The book is useless from here on.
    bool unknown_charter = false;
  };
  /// A change of the weights that is due, and waits for members.
  struct delay {
    bool of_charter = false; ///< or of the timetable's row
    /// Their clocks have not reached its moment. With pledges these are all its voters, because the book sees a pledge
    /// only when the change takes effect.
    std::vector<node_id> silent;
  };

  /// The state before the first block. A cluster that begins with a backup has it in a snapshot of height 1.
  book(const hotstuff::crypto& tools, const charter& first);
  [[nodiscard]] static std::optional<book> read(const hotstuff::crypto& tools, hotstuff::byte_reader& from);
  void write(hotstuff::byte_writer& to) const;

  /// The next committed block, whose batches are valid.
  [[nodiscard]] outcome take(const hotstuff::block& b);

  [[nodiscard]] const std::shared_ptr<const charter>& in_force() const { return charter_; }
  [[nodiscard]] const digest& chain() const { return chain_; }
  [[nodiscard]] const hotstuff::anchor& anchor() const { return at_; }
  [[nodiscard]] hotstuff::block_height height() const { return at_.root.height; }
  /// The epoch of the last block.
  [[nodiscard]] hotstuff::epoch_number last_epoch() const;
  [[nodiscard]] hotstuff::origin_head head_of(node_id origin) const;
  /// The highest time that the latest clocks of more than a third of the weight have reached. It follows them back if
  /// they were wrong. Below quota_level, only a new charter sets it back.
  [[nodiscard]] std::uint64_t time_ms() const { return time_ms_; }
  /// Unlike time_ms(), it follows every step back.
  [[nodiscard]] std::uint64_t time_by_clocks() const;
  [[nodiscard]] std::uint64_t clock_of(node_id id) const;
  /// When the timetable's next row is due; 0: never.
  [[nodiscard]] std::uint64_t next_row_ms() const { return (slot_ + 1) * charter_->period_ms; }
  /// The first time after the member's latest clock at which an epoch needs that clock again.
  [[nodiscard]] std::optional<std::uint64_t> needs_clock_at(node_id id) const;
  [[nodiscard]] std::optional<digest> approval_of(node_id id) const;
  [[nodiscard]] std::optional<delay> delayed() const;
  /// The seats of the charter that a quorum approves, or else of the timetable's next row. Empty: there is neither.
  [[nodiscard]] std::vector<hotstuff::seat> next_seats() const;

  /// Whether the rules of pledge_level apply. They do once a quorum approves that level, because earlier versions stop
  /// there.
  [[nodiscard]] bool takes_pledges() const;
  [[nodiscard]] const handover& epoch_end() const { return handover_; }
  /// Whether a member of the charter in force has signed the pledge, for the change of that block.
  [[nodiscard]] bool is_signed(const pledge& p, hotstuff::block_height since) const;
  [[nodiscard]] bool is_recent(std::uint64_t pledge_clock_ms) const;
  /// Whether these pledges would end the epoch, if they are valid.
  [[nodiscard]] bool are_enough(std::span<const pledge> all) const { return end_with(all) != ending::none; }
  [[nodiscard]] const lineage& former_charters() const { return lineage_; }
  /// The hash of the charter that the member should endorse.
  [[nodiscard]] std::optional<digest> needs_endorsement_of(node_id id) const;

 private:
  struct origin {
    hotstuff::origin_head head;
    std::uint64_t clock_ms = 0;
  };
  struct approval {
    bytes encoded;
    digest id{};
  };
  /// The charter that a quorum approves.
  struct successor {
    std::shared_ptr<const charter> next;
    digest id{};
    std::uint64_t since_ms = 0;
  };

  /// Why a block ends its epoch.
  enum class ending : std::uint8_t { none, charter, row, rejoin };

  explicit book(const hotstuff::crypto& tools)
      : tools_(&tools) {}
  void count(const hotstuff::batch& b);
  /// Whether the log's time went back.
  [[nodiscard]] bool follow_clocks();
  [[nodiscard]] bool is_setback(std::uint64_t from_ms, std::uint64_t to_ms) const;
  [[nodiscard]] bool tally_approvals();
  [[nodiscard]] hotstuff::seat_set reached(const std::vector<hotstuff::seat>& seats, std::uint64_t moment_ms) const;
  [[nodiscard]] bool is_row_due() const { return charter_->slot_at(time_ms_) > slot_; }
  [[nodiscard]] std::optional<std::uint64_t> next_change_after(std::uint64_t latest) const;
  /// The committee of that charter, if its epoch began now.
  [[nodiscard]] hotstuff::committee committee_of(const charter& c) const;
  [[nodiscard]] ending end_by_clocks() const;
  [[nodiscard]] ending end_with(std::span<const pledge> all) const;
  [[nodiscard]] ending end_by_annexes(std::span<const hotstuff::batch_ref> counted);
  void note_due_change();
  void note_deposed(hotstuff::view_number now);
  void begin_epoch(ending why, const hotstuff::block& last);

  const hotstuff::crypto* tools_;
  std::shared_ptr<const charter> charter_;
  digest chain_{};
  hotstuff::anchor at_;
  std::uint64_t slot_ = 0; ///< the period in which this epoch began
  std::uint64_t time_ms_ = 0;
  std::uint64_t unsaved_bytes_ = 0; ///< the size of the blocks since the last snapshot was due
  /// Former members stay. Otherwise a leader could repeat the batches of one that returns.
  std::map<node_id, origin> origins_;
  std::map<node_id, approval> approvals_;
  std::optional<successor> successor_;
  /// The latest leaders whose views have failed, newest first: fewer than a third of the members. They begin no epoch.
  std::vector<node_id> deposed_;
  // Empty unless takes_pledges():
  handover handover_;
  lineage lineage_;
};

} // namespace quorumd::ledger
