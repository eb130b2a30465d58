#include "daemon/ledger/succession.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"
#include "consensus/types/hex.hpp"

#include <algorithm>
#include <cstddef>
#include <format>

namespace quorumd::ledger {
namespace {

using topic = objection::topic;

std::optional<objection> objection_to_keys(const charter& now, const charter& next,
                                           const std::function<bool(const charter_member&)>& is_proven) {
  for (const charter_member& m : next.members)
    for (const charter_member& before : now.members) {
      if (m.id() == before.id() && m.name != before.name)
        return objection{topic::keys,
                         std::format("a key keeps its name, and {} has the key of {}", m.name, before.name)};
      // A member that chose a key like that of another must not block the charter that removes it.
      if (holder_of(now, m.key) == nullptr && resembles(m.key, before.key) && is_proven(before))
        return objection{topic::keys, std::format("the key of {} is mistyped: {} holds {}", m.name, before.name,
                                                  hex_of_bytes(before.key))};
    }
  return std::nullopt;
}

} // namespace

const charter_member* holder_of(const charter& c, const hotstuff::public_key& key) {
  const auto found = std::ranges::find(c.members, key, &charter_member::key);
  return found == c.members.end() ? nullptr : &*found;
}

bool resembles(const hotstuff::public_key& a, const hotstuff::public_key& b) {
  std::size_t equal = 0;
  for (std::size_t at = 0; at < a.size(); ++at) equal += a[at] == b[at] ? 1 : 0;
  return a != b && equal >= sizeof(std::uint64_t);
}

bool has_quorum(const charter& c, std::uint64_t slot, const std::function<bool(const charter_member&)>& counts) {
  hotstuff::seat_set some;
  for (std::size_t at = 0; at < c.members.size(); ++at) some[at] = counts(c.members[at]);
  return hotstuff::committee{.epoch = {}, .seats = c.seats_in(slot)}.is_quorum(some);
}

std::optional<objection> objection_to_successor(const charter& now, const charter& next, const digest& chain,
                                                std::uint64_t calendar_ms,
                                                const std::function<bool(const charter_member&)>& is_proven) {
  if (next.serial != now.serial + 1)
    return objection{topic::identity, std::format("charter {} is in force, so the next one needs the serial {}. Begin "
                                                  "with the output of 'quorumd charter next'",
                                                  now.serial, now.serial + 1)};
  if (next.first != chain) return objection{topic::identity, "the charter belongs to another cluster"};
  if (auto no = objection_to_keys(now, next, is_proven)) return no;
  if (next.name != now.name || next.backup != now.backup || next.level < now.level)
    return objection{topic::identity, "a charter keeps the cluster's name and backup, and never lowers its level"};
  const auto stays = [&](const charter_member& m) { return holder_of(now, m.key) != nullptr; };
  bool is_safe = has_quorum(next, next.slot_at(calendar_ms), stays);
  // The book begins a row once its members have reported their clocks. It would take those of the same ids for them.
  if (std::ranges::any_of(next.members, [&](const auto& m) { return !stays(m) && now.find(m.id()) != nullptr; }))
    for (std::size_t row = 0; row < next.weights.size(); ++row) is_safe = is_safe && has_quorum(next, row, stays);
  if (is_safe) return std::nullopt;
  return objection{topic::weights, "the members that stay must hold more than two thirds of the new weights. A member "
                                   "with another key is new. Give new members little or no weight first"};
}

bytes withdrawal(std::uint64_t serial, node_id member) {
  return hotstuff::byte_writer().put(serial, member).take();
}

bytes dry_run_of(const charter& next) {
  bytes request = encode(next);
  request.insert(request.begin(), sizeof next.serial, std::byte());
  return request;
}

std::span<const std::byte> dry_run_in(std::span<const std::byte> request) {
  if (request.size() < sizeof(charter::serial) || serial_in(request) != 0) return {};
  return request.subspan(sizeof(charter::serial));
}

} // namespace quorumd::ledger
