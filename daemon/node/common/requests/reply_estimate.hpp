#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/common/requests/fair_queue.hpp"
#include "daemon/node/common/requests/request.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace quorumd::node {

/// Bytes of keys and values in the command's reply if it were applied now. Single keys count with their size, and
/// ranges with the largest reply. Commands that are applied earlier may change the result.
[[nodiscard]] std::size_t estimate_reply(const kv::store& s, const kv::command& c);
/// The bytes to reserve for the reply to that encoded command; never 0. `s` is null if the keyspace was deleted.
[[nodiscard]] std::uint32_t room_to_reserve(const kv::store* s, std::span<const std::byte> command);
/// The same, but nothing if its client has no room now.
[[nodiscard]] std::optional<std::uint32_t> room_for_reply(const reply_to& to, const kv::store* s,
                                                          std::span<const std::byte> command);
/// The cost of a reservation in a fair_queue. One that took the last room ends its client's turn, so room goes round.
[[nodiscard]] inline std::size_t cost_of_room(const reply_to& to) {
  return to.reserved == 0 || to.sink->can_reserve(to.reserved) ? 0 : fair_queue<write_request>::quantum;
}

} // namespace quorumd::node
