#pragma once

#include "daemon/protocol/members.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::cli {

/// The leader's row, or null.
[[nodiscard]] const client::member_row* leader_of(const client::members_reply& m);

/// A heading, a row for each member, and whether a change is under way. Unknown values are `-`, since only the leader
/// knows some.
[[nodiscard]] std::string members_table(const client::members_reply& m);
/// The same as an object, with more details. Unknown values are null.
[[nodiscard]] std::string members_json(const client::members_reply& m);

/// The names of the new members of a change.
[[nodiscard]] std::vector<std::string> new_names(const client::member_change& c);

/// Tracks new members until each is a voter.
class promotion {
 public:
  /// `since` is the log index in the answer to the change.
  promotion(std::vector<std::string> names, log_index since)
      : names_(std::move(names))
      , waiting_(names_)
      , since_(since) {}

  /// Takes an answer and returns the names of members that became voters since the last one. Ignores answers from
  /// before the change.
  [[nodiscard]] std::vector<std::string> take(const client::members_reply& m);
  [[nodiscard]] bool done() const { return waiting_.empty(); }
  /// The names of members that are not voters yet.
  [[nodiscard]] const std::vector<std::string>& waiting() const { return waiting_; }
  /// The first of them that is no longer a member; empty if all are.
  [[nodiscard]] const std::string& gone() const { return gone_; }

  /// The number of entries that they received since the first answer.
  [[nodiscard]] std::uint64_t taken() const { return match_ - first_match_; }
  /// The number of entries that they lack.
  [[nodiscard]] std::uint64_t behind() const { return behind_; }
  /// The part of the log that they have, from 0 to 1; negative if unknown.
  [[nodiscard]] double share() const;

 private:
  std::vector<std::string> names_;
  std::vector<std::string> waiting_;
  log_index since_;
  std::string gone_;
  bool begun_ = false; ///< the leader has answered
  std::uint64_t first_match_ = 0;
  std::uint64_t match_ = 0;
  std::uint64_t behind_ = 0;
};

} // namespace quorumd::cli
