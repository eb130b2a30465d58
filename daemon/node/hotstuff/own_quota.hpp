#pragma once

#include "daemon/kv/copy_limits.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"

#include <optional>

namespace quorumd::node {

/// This member's quota in the charter, if it has one. The result is valid until the next command is applied.
[[nodiscard]] inline std::optional<kv::writer_quota> own_quota(node_id id, const block_runner& runner,
                                                               const kv::store& store) {
  const std::optional<ledger_state>& state = runner.ledger();
  const ledger::charter_member* const self = state ? state->book.in_force()->find(id) : nullptr;
  if (self == nullptr || self->quota_bytes == 0) return std::nullopt;
  const auto charge = [id, &store, &s = *state](const kv::put& p) {
    return s.used.growth(p, id, store, *s.book.in_force());
  };
  return kv::writer_quota{self->quota_bytes, state->used_by(id), charge};
}

} // namespace quorumd::node
