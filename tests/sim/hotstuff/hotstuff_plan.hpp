#pragma once

#include "daemon/ledger/charter.hpp"
#include "tests/sim/sim_network.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::sim {

struct member_plan {
  host_id host = 0;
  ledger::charter_member listed; ///< its first prefix is its own, and the liar has no other
  std::shared_ptr<const hotstuff::crypto> keys;
  bool lies = false;
  bool joins = false;  ///< only the next charter has it
  bool leaves = false; ///< only the first charter has it

  [[nodiscard]] bool is_steady() const { return !lies && !joins && !leaves; }
  [[nodiscard]] node_id machine_id() const { return node_id(host); }
  [[nodiscard]] node_id id() const { return listed.id(); }
  [[nodiscard]] const std::string& name() const { return listed.name; }
  [[nodiscard]] const std::string& prefix() const { return listed.prefixes.front(); }
};

/// Draws the rows and their period.
void draw_timetable(ledger::charter& c, prng& p);

/// The members and charters of a run with HotStuff.
struct hotstuff_plan {
  hotstuff_plan(prng p, const kv::settings& settings, bool has_liar, bool changes, bool names_batches);

  [[nodiscard]] const member_plan& on(node_id machine) const { return members[machine.value() - 1]; }
  [[nodiscard]] const ledger::charter& last() const { return next ? *next : first; }
  [[nodiscard]] bool has_quotas() const;
  [[nodiscard]] bool has_pledges() const { return last().level >= ledger::pledge_level; }
  /// The machine of the correct member that this client belongs to. Sessions and leases work only there.
  [[nodiscard]] node_id member_for(std::uint64_t client) const;
  [[nodiscard]] std::chrono::milliseconds draw_calendar(prng& p) const;
  /// Null for a stranger.
  [[nodiscard]] const member_plan* find(node_id id) const;
  [[nodiscard]] bool is_correct(node_id id) const { return find(id) != nullptr && !find(id)->lies; }
  [[nodiscard]] std::string describe() const;

  std::vector<member_plan> members; ///< their hosts count from 1
  ledger::charter first;
  std::optional<ledger::charter> next;
  bool signs_really = false;
  bool asks_receipts = false;
  bool loses_members = false; ///< in the last phase (attrition.hpp)
  hotstuff::millis timeout{};
  std::chrono::milliseconds calendar{}; ///< the earliest calendar, at the start
  std::chrono::milliseconds skew{};     ///< every calendar is at most this far ahead of that one
  std::size_t light_bytes = 0;
};

} // namespace quorumd::sim
