#pragma once

#include "consensus/types/entry.hpp"
#include "consensus/types/ids.hpp"
#include "daemon/node/common/members/roster.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace quorumd::node {

/// A data directory with which a member may not take part.
struct wrong_directory {
  std::string member;
  incarnation seen;
  std::optional<incarnation> recorded; ///< nothing: `seen` is void

  /// Says what to do. Both sides log this.
  [[nodiscard]] std::string message() const;
};

/// The members as of the applied log, and the data directory of each: the first incarnation that the cluster agreed on.
/// Part of every snapshot. So a wiped directory, which may have forgotten votes, cannot take part as the same member,
/// and the directory of a removed or replaced member cannot come back.
class membership {
 public:
  membership() = default;
  /// These are the members until the log changes them.
  explicit membership(node::roster first)
      : roster_(std::move(first)) {}

  [[nodiscard]] const node::roster& roster() const { return roster_; }
  /// These are the members, unless the log has named others.
  void begin_with(const node::roster& first) {
    if (!from_log_) roster_ = first;
  }
  /// The index of the last applied change of the members; 0: none. The list that a joining node got from the leader
  /// does not count: it says nothing about data directories.
  [[nodiscard]] log_index changed_at() const { return from_log_ ? roster_.index : log_index(); }
  /// The recorded incarnation of the member; nothing if there is none yet.
  [[nodiscard]] std::optional<incarnation> recorded(node_id member) const;
  [[nodiscard]] bool has_records() const { return !recorded_.empty(); }
  /// Whether every member's data directory is on record.
  [[nodiscard]] bool has_all_records() const;
  /// The recorded and the void ones.
  [[nodiscard]] std::vector<wire::known_directory> directories() const;
  /// Whether the data directory belonged to a member that was removed or replaced.
  [[nodiscard]] bool is_void(incarnation i) const { return void_.contains(i); }
  /// Nothing if the member may take part with that data directory.
  [[nodiscard]] std::optional<wrong_directory> objection(node_id member, incarnation seen) const;

  /// The payload of the entry (of kind `incarnations`) that records an incarnation: version u16, zero u16, count u32,
  /// then for each member its id u64 and incarnation u64, little-endian.
  [[nodiscard]] static std::vector<std::byte> encode(node_id member, incarnation i);
  /// Applies such an entry. Incarnations that are already recorded stay. False if the bytes have another form.
  bool record(std::span<const std::byte> payload);
  /// Applies an entry of kind `members`. False if its form is unknown.
  bool change(const entry& e);

  /// Everything, for a snapshot. Version 1 has the form of an entry that records all incarnations. Version 2 is used
  /// once the log has changed the members. It adds the number of void incarnations u32, these u64 each, and the roster
  /// (encode_roster).
  [[nodiscard]] std::vector<std::byte> encode() const;
  /// Replaces everything. The first roster stays if the snapshot has none. False if the form is unknown.
  bool restore(std::span<const std::byte> section);

  friend bool operator==(const membership&, const membership&) = default;

 private:
  std::map<node_id, incarnation> recorded_;
  std::set<incarnation> void_;
  node::roster roster_;
  bool from_log_ = false; ///< where roster_ is from
};

} // namespace quorumd::node
