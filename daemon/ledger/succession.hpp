#pragma once

#include "daemon/ledger/charter.hpp"

#include <cstdint>
#include <functional>
#include <string>

/// The checks before a member approves a charter. They are not replicated, so they need no level.
namespace quorumd::ledger {

/// Compare the members of two charters with this, because an id is only the beginning of a key.
[[nodiscard]] const charter_member* holder_of(const charter& c, const hotstuff::public_key& key);
/// Whether two keys differ, and have more in common than chance allows. One is then a damaged copy of the other.
[[nodiscard]] bool resembles(const hotstuff::public_key& a, const hotstuff::public_key& b);
/// Whether the members that count are a quorum in that row or slot.
[[nodiscard]] bool has_quorum(const charter& c, std::uint64_t slot,
                              const std::function<bool(const charter_member&)>& counts);

/// Why `next` must not follow `now`; empty if it may. `is_proven` says whether a member of `now` is known to hold its
/// key. Otherwise `next` may correct that key.
[[nodiscard]] std::string objection_to_successor(const charter& now, const charter& next, const digest& chain,
                                                 std::uint64_t calendar_ms,
                                                 const std::function<bool(const charter_member&)>& is_proven);

/// A member withdraws its approval by approving these bytes. No other correct member approves them, so they never get a
/// quorum. A client asks for that with the member 0.
[[nodiscard]] bytes withdrawal(std::uint64_t serial, node_id member);

} // namespace quorumd::ledger
