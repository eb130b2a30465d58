#pragma once

#include "coro/clock.hpp"
#include "daemon/kv/store.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::node {

/// Bounds the sessions and accounts of a keyspace by its quota. It decides before the log, so replay does not depend on
/// it. Belongs to the group's loop.
class tenant_allowance {
 public:
  /// A session's kept answers can take about this much.
  static constexpr std::uint64_t quota_per_session = std::uint64_t{64} * 1024;

  struct excess {
    std::optional<std::uint64_t> sessions_max; ///< nothing: the accounts are at their bound

    [[nodiscard]] std::string message() const;
  };
  /// Unless there is an excess, the command of that encoded size counts as in flight.
  [[nodiscard]] std::optional<excess> admit(const kv::store& s, const kv::command& c, std::size_t bytes,
                                            coro::time_point now, coro::time_point deadline);
  /// Whether applied() has any effect.
  [[nodiscard]] bool has_in_flight() const { return sessions_.amount + accounts_.amount != 0; }
  void expire(coro::time_point now);
  void applied(const kv::command& c, std::size_t bytes);

 private:
  /// Admitted commands that the store does not show yet. A lost command is never applied, so the amount expires.
  struct in_flight {
    std::uint64_t amount = 0;
    coro::time_point until;

    void add(std::uint64_t more, coro::time_point now, coro::time_point deadline);
  };

  in_flight sessions_;
  in_flight accounts_; ///< in bytes
};

} // namespace quorumd::node
