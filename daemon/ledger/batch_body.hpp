#pragma once

#include "daemon/ledger/charter.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

namespace quorumd::ledger {

inline constexpr std::size_t batch_commands_max = 8192;

/// The content of a batch. The views point into its bytes.
struct batch_body {
  std::span<const std::byte> approval;              ///< the encoded charter that the origin approves, or an annex
  std::vector<std::span<const std::byte>> commands; ///< kv::encode_command(), each 8-byte aligned
};

/// Each part is a length u64 and its bytes, padded to 8. The approval comes first.
[[nodiscard]] bytes encode(const batch_body& b);
[[nodiscard]] std::optional<batch_body> parse_body(std::span<const std::byte> from);

/// The requests that a HotStuff cluster does not offer.
enum class unoffered : std::uint8_t {
  long_key,
  unbounded_range,
  compaction,
  settings,
  accounts,
  standby,
  time_or_level
};
/// Names the request, and says what to do.
[[nodiscard]] const char* describe(unoffered what);
/// Nothing if the cluster offers the command.
[[nodiscard]] std::optional<unoffered> unoffered_in(const kv::command& c);
/// Whether every member of that level can execute the body. Members vote for no other. A command names no caller,
/// because the batch's origin is its caller.
[[nodiscard]] bool is_valid_body(std::span<const std::byte> body, std::uint16_t level);
/// Whether the member may change every key that the command could change. A link's keys about a prefix count as part
/// of that prefix.
[[nodiscard]] bool may_write(const charter_member& m, const kv::command& c);

/// Looks at both branches, and into nested transactions.
[[nodiscard]] bool any_operation(const kv::txn& t, const std::function<bool(const kv::operation&)>& is);

} // namespace quorumd::ledger
