#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/requests/request.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace quorumd::node {

/// Bytes of keys and values in the command's reply if it were applied now. Single keys count with their size, and
/// ranges with the largest reply. Commands that are applied earlier may change the result.
[[nodiscard]] std::size_t estimate_reply(const kv::store& s, const kv::command& c);
/// The bytes to reserve for the reply to that encoded command. Nothing: its client has no room now. `s` is null if the
/// keyspace was deleted.
[[nodiscard]] std::optional<std::uint32_t> room_for_reply(const reply_to& to, const kv::store* s,
                                                          std::span<const std::byte> command);

} // namespace quorumd::node
