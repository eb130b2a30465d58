#pragma once

#include "daemon/node/common/requests/request_queues.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/keyspace/keyspace.hpp"

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Gives turns to the keyspaces that have work or a due deadline, in rotation and for a bounded time. It visits no
/// other keyspace, so an idle one costs nothing. Belongs to the group's loop.
class keyspace_scheduler final : public request_queue {
 public:
  /// `resident` never sleeps, and comes first in each round. So any number of busy keyspaces cannot starve it.
  keyspace_scheduler(const turn_context& c, keyspace& resident)
      : context_(c) {
    wake_applier(resident);
  }

  /// The keyspace takes part in the turns until it has nothing left to do.
  void wake(keyspace& k);
  /// The same, and its applier has work.
  void wake_applier(keyspace& k);
  /// The keyspace is not active, and ends.
  void forget(keyspace& k) { set_alarm(k, coro::time_point::max()); }

  /// Calls f with each keyspace that takes part. No request waits in any other.
  template <class F>
  void each_active(F f) const {
    // NOLINTNEXTLINE(modernize-loop-convert): f may wake further ones
    for (std::size_t i = 0; i < active_.size(); ++i) f(*active_[i]);
  }

  // --- a turn, in this order ---

  /// Calls keyspace::ask_ordering(), and does periodic work that is due. True: reads wait for that round.
  [[nodiscard]] bool ask_ordering(std::uint64_t round);
  /// Whether apply_some() has something to do. `saved`: see applier::commit_saved().
  [[nodiscard]] bool can_apply(log_index saved);
  /// Applies a slice of each queue in turn, for a moment.
  void apply_some(log_index saved);
  void serve(coro::duration budget);
  [[nodiscard]] coro::time_point due() const;

  /// Counts each turn of each keyspace but the resident one.
  [[nodiscard]] std::uint64_t visits() const { return visits_; }

  [[nodiscard]] std::size_t size() const override;
  [[nodiscard]] std::size_t finishing() const override;
  void expire(coro::time_point now) override {
    each_active([now](keyspace& k) { k.expire(now); });
  }
  void refuse(request_errc why, std::string_view detail) override {
    each_active([&](keyspace& k) { k.refuse(why, detail); });
  }
  void end() override {
    each_active([](keyspace& k) { k.end(); });
  }

 private:
  void activate(keyspace& k);
  [[nodiscard]] bool try_sleep(keyspace& k);
  void set_alarm(keyspace& k, coro::time_point at);

  const turn_context& context_;
  std::vector<keyspace*> active_;
  std::vector<keyspace*> applying_; ///< some of active_
  std::map<std::pair<coro::time_point, kv::keyspace_id>, keyspace*> alarms_;
  std::uint64_t visits_ = 0;
};

} // namespace quorumd::node
