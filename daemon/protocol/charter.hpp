#pragma once

#include "consensus/types/ids.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// The part of the client protocol for HotStuff clusters.
namespace quorumd::client {

/// A member of the charter, as the answering member sees it.
struct seat_row {
  node_id id;
  std::string name;
  std::uint32_t weight = 0;
  bool connected = false;
  bool accused = false;          ///< there is evidence that it voted twice in one round
  std::uint64_t refused = 0;     ///< its invalid messages since the answering member started
  std::string approves{};        ///< the hash of the next charter that it approves, in hexadecimal; empty: none
  std::uint64_t used_bytes = 0;  ///< its keys and leases, from level 9 on
  std::uint64_t quota_bytes = 0; ///< 0: it has none

  friend bool operator==(const seat_row&, const seat_row&) = default;
};

/// A member's own view of its cluster. No other member's word is in it.
struct hotstuff_report {
  std::uint64_t epoch = 0; ///< 0: the member waits for its first snapshot
  std::uint64_t view = 0;
  std::uint64_t height = 0; ///< committed blocks
  std::uint64_t serial = 0; ///< the charter's
  std::string charter;      ///< its hash, in hexadecimal
  std::uint64_t timeout_ms = 0;
  std::uint64_t next_row_ms = 0; ///< since 1970, when the timetable's next row is due; 0: the weights never change
  std::vector<seat_row> seats;
  std::string waits{};     ///< why a row, a charter or this member is late; empty: nothing is
  std::uint16_t level = 0; ///< the charter's
  bool counts_usage = false;
  std::uint64_t unowned_bytes = 0; ///< the keys that count for no member

  [[nodiscard]] std::uint64_t total() const {
    std::uint64_t sum = 0;
    for (const seat_row& s : seats) sum += s.weight;
    return sum;
  }
  /// The faulty weight that the cluster survives: less than a third.
  [[nodiscard]] std::uint64_t tolerated() const { return total() == 0 ? 0 : (total() - 1) / 3; }
  /// The weight of the members that are unreachable or accused.
  [[nodiscard]] std::uint64_t faulty() const {
    std::uint64_t sum = 0;
    for (const seat_row& s : seats) sum += !s.connected || s.accused ? s.weight : 0;
    return sum;
  }
  friend bool operator==(const hotstuff_report&, const hotstuff_report&) = default;
};

/// Asks for the charter in force. With `approves`, the member first approves that encoded charter, which only the admin
/// socket allows.
struct charter_request {
  std::string approves;
};

/// A text and the accused member's signature of it.
struct signed_text {
  node_id member;
  std::string text;
  std::string signature;
};

struct charter_reply {
  std::string charter;               ///< ledger::encode()
  std::vector<signed_text> evidence; ///< two votes for each accused member
};

} // namespace quorumd::client
