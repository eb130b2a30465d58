#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/protocol/fields.hpp"
#include "daemon/protocol/members.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

/// The part of the client protocol for HotStuff clusters.
namespace quorumd::client {

/// The measured condition of a connected member.
enum class voter_state : std::uint8_t {
  sound,
  timed_out, ///< it has left the view alone. It votes again in the next one, which begins if a quorum needs it
  full_disk,
  slow_disk,
  no_state, ///< it waits for a snapshot
  lagging,
  silent,      ///< it does not answer over its stream
  partitioned, ///< it has no stream to another voter
  not_voting,  ///< also stands for the states of later versions
};

/// Whether a quorum cannot count on such a member.
[[nodiscard]] constexpr bool is_fault(voter_state s) {
  return s > voter_state::timed_out;
}
inline constexpr clamped any_voter_state{voter_state::sound, voter_state::not_voting};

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
  voter_state state = voter_state::sound;
  node_id cut_from{};            ///< with `partitioned`
  std::uint32_t next_weight = 0; ///< see hotstuff_report::next_total
  bool is_awaited = false;       ///< large writes have lately waited for it

  [[nodiscard]] bool is_faulty() const { return !connected || accused || is_fault(state); }
  friend bool operator==(const seat_row&, const seat_row&) = default;
};

void fields(auto& f, is<seat_row> auto& m) {
  f("id", m.id);
  f("name", m.name);
  f("weight", m.weight);
  f("connected", m.connected);
  f("accused", m.accused);
  f("refused", m.refused);
  f("approves", m.approves);
  f("usedBytes", m.used_bytes);
  f("quotaBytes", m.quota_bytes);
  f("state", m.state, any_voter_state);
  f("cutFrom", m.cut_from);
  f("nextWeight", m.next_weight);
  f("isAwaited", m.is_awaited);
}

/// A member's own view of its cluster. Another member's word counts only against that member.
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
  std::uint64_t stalled_ms = 0;    ///< how long its writes have not committed; 0: they do
  bool is_time_ahead = false;      ///< `waits` says that wrong clocks have left the log's time in the future
  /// The sum of the next weights: those of the charter that a quorum approves, or else of the timetable's next row. It
  /// includes new members, which have no seat yet. 0: no change is planned.
  std::uint64_t next_total = 0;

  [[nodiscard]] std::uint64_t total() const {
    std::uint64_t sum = 0;
    for (const seat_row& s : seats) sum += s.weight;
    return sum;
  }
  /// The faulty weight that the cluster survives: less than a third.
  [[nodiscard]] std::uint64_t tolerated() const { return total() == 0 ? 0 : (total() - 1) / 3; }
  /// The weight of the members on which a quorum cannot count.
  [[nodiscard]] std::uint64_t faulty() const {
    std::uint64_t sum = 0;
    for (const seat_row& s : seats) sum += s.is_faulty() ? s.weight : 0;
    return sum;
  }
  [[nodiscard]] std::uint64_t next_tolerated() const { return next_total == 0 ? 0 : (next_total - 1) / 3; }
  /// The same in the next weights. New members count, because they cannot vote at once.
  [[nodiscard]] std::uint64_t next_faulty() const {
    std::uint64_t sound = 0;
    for (const seat_row& s : seats) sound += s.is_faulty() ? 0 : s.next_weight;
    return next_total - std::min(sound, next_total);
  }
  friend bool operator==(const hotstuff_report&, const hotstuff_report&) = default;
};

void fields(auto& f, is<hotstuff_report> auto& m) {
  f("epoch", m.epoch);
  f("view", m.view);
  f("height", m.height);
  f("serial", m.serial);
  f("charter", m.charter);
  f("timeoutMs", m.timeout_ms);
  f("nextRowMs", m.next_row_ms);
  f("waits", m.waits);
  f("seats", m.seats, at_most(member_rows_max));
  f("level", m.level);
  f("countsUsage", m.counts_usage);
  f("unownedBytes", m.unowned_bytes);
  f("stalledMs", m.stalled_ms);
  f("isTimeAhead", m.is_time_ahead);
  f("nextTotal", m.next_total);
}

/// Asks for the charter in force. With `approves`, the member first approves that encoded charter, which only the admin
/// socket allows. ledger::withdrawal() in its place withdraws the approval.
struct charter_request {
  std::string approves;

  static constexpr const char* wire_name = "charter";
  [[nodiscard]] request_rules rules() const {
    constexpr std::size_t charter_bytes = 8192;
    return {.right = approves.empty() ? kv::action::see_cluster : kv::action::change_cluster,
            .bytes = approves.size() + charter_bytes};
  }
};

void fields(auto& f, is<charter_request> auto& m) {
  f("charter", m.approves);
}

/// A text and the accused member's signature of it.
struct signed_text {
  node_id member;
  std::string text;
  std::string signature;
};

void fields(auto& f, is<signed_text> auto& m) {
  f("member", m.member);
  f("text", m.text);
  f("signature", m.signature);
}

struct charter_reply {
  std::string charter;               ///< ledger::encode()
  std::vector<signed_text> evidence; ///< two votes for each accused member

  static constexpr const char* wire_name = "charter";
};

void fields(auto& f, is<charter_reply> auto& m) {
  f("charter", m.charter);
  f("evidence", m.evidence, at_most(member_rows_max));
}

inline constexpr std::size_t nonce_bytes_max = 64;

/// Runs a put, a deletion or a transaction at every member, and asks for their signatures of the reply.
struct receipt_request {
  std::string command; ///< kv::encode_command()
  std::string nonce;
  bool only_reads = false; ///< so it may be sent again; stays inside the client

  static constexpr const char* wire_name = "receipt";
  [[nodiscard]] request_rules rules() const {
    constexpr std::size_t signatures_bytes = 4096;
    return {.right = kv::action::see_cluster, .changes = !only_reads, .bytes = command.size() + signatures_bytes};
  }
};

void fields(auto& f, is<receipt_request> auto& m) {
  f("command", m.command);
  f("nonce", m.nonce);
}

struct receipt_reply {
  std::string outcome; ///< kv::encode_result()
  std::string receipt; ///< the file's content; empty if the outcome is an error

  static constexpr const char* wire_name = "receipt";
};

void fields(auto& f, is<receipt_reply> auto& m) {
  f("outcome", m.outcome);
  f("receipt", m.receipt);
}

} // namespace quorumd::client
