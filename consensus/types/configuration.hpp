#pragma once

#include "consensus/types/ids.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd {

/// Maximum number of members in one list of a configuration.
inline constexpr std::size_t voters_max = 63;

/// The members of a group. Each list is sorted, without repetition. A configuration is joint (thesis §4.3) while
/// `outgoing` is not empty: `voters` are the new voters and `outgoing` the old ones. Learners receive the log and do
/// not vote. A learner that is also outgoing is being demoted.
struct configuration {
  std::vector<node_id> voters;
  std::vector<node_id> outgoing;
  std::vector<node_id> learners;

  [[nodiscard]] bool joint() const { return !outgoing.empty(); }

  friend bool operator==(const configuration&, const configuration&) = default;
};

/// The error in a configuration, or nothing if it is valid. Invalid are: no voters, too many members, wrong order,
/// duplicates.
[[nodiscard]] std::optional<std::string> validate(const configuration& c);

/// The payload of an entry of kind `members`. The core reads the configuration; the details belong to the core's owner.
struct configuration_view {
  configuration members;
  std::span<const std::byte> details;
};

/// Little-endian: version u16 | voters u16 | outgoing u16 | learners u16 | ids u64 each | details.
[[nodiscard]] std::vector<std::byte> encode_configuration(const configuration& c, std::span<const std::byte> details);
/// Nothing if the payload has another form or an invalid configuration.
[[nodiscard]] std::optional<configuration_view> decode_configuration(std::span<const std::byte> payload);

/// The position of a snapshot: it replaces every entry up to `index`. `members` is the configuration in force there.
struct snapshot_mark {
  log_index index;
  quorumd::term term;
  configuration members;

  friend bool operator==(const snapshot_mark&, const snapshot_mark&) = default;
};

/// The state that a node must have on disk before it answers (paper figure 2).
struct hard_state {
  quorumd::term term;
  node_id vote;

  friend bool operator==(const hard_state&, const hard_state&) = default;
};

/// A run of log entries with the same term. It ends where the next run begins.
struct term_run {
  log_index first;
  quorumd::term term;

  friend bool operator==(const term_run&, const term_run&) = default;
};

} // namespace quorumd
