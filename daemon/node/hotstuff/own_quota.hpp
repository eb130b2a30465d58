#pragma once

#include "daemon/kv/copy_limits.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/hotstuff_context.hpp"

#include <optional>

namespace quorumd::node {

/// This member's quota in the charter, if it has one. The result is valid until the next command is applied.
[[nodiscard]] inline std::optional<kv::writer_quota> own_quota(const hotstuff_context& c) {
  const std::optional<ledger_state>& state = c.runner.ledger();
  const ledger::charter_member* const self = state ? state->book.in_force()->find(c.self()) : nullptr;
  if (self == nullptr || self->quota_bytes == 0) return std::nullopt;
  const auto charge = [&c, &s = *state](const kv::put& p) {
    return s.used.growth(p, c.self(), c.state.store(), *s.book.in_force());
  };
  return kv::writer_quota{self->quota_bytes, state->used_by(c.self()), charge};
}

} // namespace quorumd::node
