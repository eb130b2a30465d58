#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "daemon/kv/watch_hub.hpp"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace quorumd::node {

/// A client's stream of watches. Called on the group's loop.
class watch_client : public kv::watch_sink {
 public:
  /// The time of watches::wake_at() has come.
  virtual void time_came(coro::time_point now) = 0;
  /// No leader has been known for long, and the client needs one (watches::need_leader).
  virtual void leader_lost() = 0;
  /// This node's state is corrupt: the client gets no more events.
  virtual void state_lost() = 0;
  /// Some users have lost rights. A watch whose user may no longer read its keys must end at once.
  virtual void rights_lost() = 0;

 private:
  friend class watches;
  static constexpr std::size_t nowhere = static_cast<std::size_t>(-1);
  std::size_t place_ = nowhere; ///< among all
};

/// The clients that watch the state of a group, and when to wake them. Belongs to the group's loop.
class watches {
 public:
  /// `hub` brings the changes.
  explicit watches(kv::watch_hub& hub)
      : hub_(hub) {}

  [[nodiscard]] kv::watch_hub& hub() { return hub_; }
  /// Adds the client, until forget().
  void add(watch_client& c);
  /// Wakes the client at that time, in place of an earlier wish; time_point::max(): never. When woken, the client may
  /// only ask for a later time.
  void wake_at(watch_client& c, coro::time_point at);
  void need_leader(watch_client& c) { need_leader_.push_back(&c); }
  /// Removes the client.
  void forget(watch_client& c);

  /// A watch of quorumd's own protocol leaves the hub with each answer, and usually returns after a round trip.
  void note_departure(coro::time_point now) { departures_.push_back(now); }
  void note_arrival() {
    if (!departures_.empty()) departures_.pop_back();
  }
  /// The watches in the hub, and those that left it within a second.
  [[nodiscard]] std::size_t count(coro::time_point now) const {
    const auto recent = std::ranges::upper_bound(departures_, now - std::chrono::seconds(1));
    return hub_.size() + static_cast<std::size_t>(departures_.end() - recent);
  }

  /// When the next client has to be woken.
  [[nodiscard]] coro::time_point due() const {
    return due_.empty() ? coro::time_point::max() : due_.begin()->first.first;
  }
  /// Wakes those whose time came.
  void keep_time(coro::time_point now);
  void state_lost();
  void rights_lost();
  /// Wakes the clients whose time came, and brings changes to those that lag, for that long at most. Whether all have
  /// every change. `leaderless`: no leader has been known for long.
  [[nodiscard]] bool serve(const coro::loop& loop, bool leaderless, coro::duration at_most);

 private:
  void leader_lost();

  kv::watch_hub& hub_;
  std::vector<watch_client*> all_;
  /// Clients with the same time are woken in the order of their wishes.
  using place = std::pair<coro::time_point, std::uint64_t>;
  std::map<place, watch_client*> due_;
  absl::flat_hash_map<watch_client*, place> asked_;
  std::uint64_t times_asked_ = 0;
  std::vector<watch_client*> need_leader_;
  std::vector<coro::time_point> departures_; ///< ascending; never more than there were watches at a time
};

} // namespace quorumd::node
