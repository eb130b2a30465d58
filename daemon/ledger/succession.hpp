#pragma once

#include "daemon/ledger/charter.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

/// The checks before a member approves a charter. They are not replicated, so they need no level.
namespace quorumd::ledger {

/// Compare the members of two charters with this, because an id is only the beginning of a key.
[[nodiscard]] const charter_member* holder_of(const charter& c, const hotstuff::public_key& key);
/// Whether two keys differ, and have more in common than chance allows. One is then a damaged copy of the other.
[[nodiscard]] bool resembles(const hotstuff::public_key& a, const hotstuff::public_key& b);
/// Whether the members that count are a quorum in that row or slot.
[[nodiscard]] bool has_quorum(const charter& c, std::uint64_t slot,
                              const std::function<bool(const charter_member&)>& counts);

/// Why `next` must not follow `now`; nothing if it may. `is_proven` says whether a member of `now` is known to hold its
/// key. Otherwise `next` may correct that key.
[[nodiscard]] std::optional<objection>
objection_to_successor(const charter& now, const charter& next, const digest& chain, std::uint64_t calendar_ms,
                       const std::function<bool(const charter_member&)>& is_proven);

/// A member withdraws its approval by approving these bytes. No other correct member approves them, so they never get a
/// quorum. A client asks for that with the member 0.
[[nodiscard]] bytes withdrawal(std::uint64_t serial, node_id member);

/// A client asks for a dry run by approving these bytes. They have the serial 0, so earlier versions refuse them.
[[nodiscard]] bytes dry_run_of(const charter& next);
/// The encoded charter in such bytes; empty if they ask for something else.
[[nodiscard]] std::span<const std::byte> dry_run_in(std::span<const std::byte> request);
/// Begins a member's objection in a dry run. Any other refusal means that the member has made none. Members of 0.8.0
/// tell the two apart only by these words.
inline constexpr std::string_view dry_run_objection = "the dry run fails: ";

} // namespace quorumd::ledger
