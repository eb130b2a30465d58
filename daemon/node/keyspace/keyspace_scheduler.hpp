#pragma once

#include "daemon/node/keyspace/tenants/tenant.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string_view>
#include <utility>

namespace quorumd::node {

/// Gives turns to the keyspaces that have work or a due deadline, in rotation and for a bounded time. It visits no
/// other keyspace, so an idle one costs nothing. Belongs to the group's loop.
class keyspace_scheduler final : public request_queue {
 public:
  explicit keyspace_scheduler(tenant_context& c)
      : context_(c) {}

  /// The tenant takes part in the turns until it has nothing left to do.
  void wake(tenant& t);
  /// The same, and its applier has work.
  void wake_applier(tenant& t);
  /// The tenant is not active, and ends.
  void forget(tenant& t) { set_alarm(t, coro::time_point::max()); }
  /// Calls f with each keyspace that takes part. `default` always does.
  template <class F>
  void each_active(F f) const {
    f(context_.of_default);
    // NOLINTNEXTLINE(modernize-loop-convert): f may wake further ones
    for (std::size_t i = 0; i < active_.size(); ++i) f(active_[i]->the_keyspace());
  }

  // --- a turn, in this order ---
  /// Does periodic work that is due, and calls keyspace::ask_ordering().
  void ask_ordering();
  /// Applies a slice of each queue in turn, for a moment. False if there was nothing to do.
  [[nodiscard]] bool apply_some();
  void serve(coro::duration budget);
  [[nodiscard]] coro::time_point due() const {
    return alarms_.empty() ? coro::time_point::max() : alarms_.begin()->first.first;
  }

  /// Counts each turn of each keyspace.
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
  void activate(tenant& t);
  void maintain(tenant& t, coro::time_point now);
  void let_sleep(tenant& t, coro::time_point now);
  void set_alarm(tenant& t, coro::time_point at);

  tenant_context& context_;
  std::deque<tenant*> active_;
  std::deque<tenant*> applying_; ///< some of active_
  std::map<std::pair<coro::time_point, kv::keyspace_id>, tenant*> alarms_;
  std::uint64_t visits_ = 0;
};

} // namespace quorumd::node
