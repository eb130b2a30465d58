#pragma once

#include "coro/clock.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/leases.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/kv/store.hpp"

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Counts the time of leases. Only the leader does that: it proposes a command to end a lease, and renews leases in its
/// memory. A new leader gives each lease its full time again, or the time that remained at the lease's last checkpoint.
/// It checkpoints these inherited leases until they are renewed, so they end however often leaders change.
/// No lease ends early, because a leader renews a lease with a checkpoint only after the log has voided the checkpoint.
/// The time of a standby's leases stands still. Belongs to the group's loop.
class lease_keeper final : private kv::lease_listener {
 public:
  struct options {
    /// Time between two checkpoints of a lease that nobody has renewed for half of its time, unless it ends before the
    /// next one.
    coro::duration checkpoint_interval = std::chrono::seconds(60);
    std::size_t expiring_max = 256; ///< leases whose end is proposed and not applied
  };
  lease_keeper(const options& o, const coro::clock& clock)
      : options_(o)
      , clock_(clock) {}
  lease_keeper(const lease_keeper&) = delete;
  lease_keeper& operator=(const lease_keeper&) = delete;
  ~lease_keeper() override;

  /// The store whose leases these are: at the start, and after a snapshot has replaced it.
  void attach(kv::store& s);
  /// Call this before the store goes.
  void detach();

  /// This node leads, and has applied everything that earlier leaders did.
  void lead();
  void stop_leading();
  [[nodiscard]] bool leads() const { return leads_; }
  /// As leader: starts all times anew if the store has become a standby, or has ceased to be one.
  void follow_standby();

  /// After lead(): starts the time of so many more leases at most. Whether all have theirs.
  [[nodiscard]] bool adopt(std::size_t visits_max);
  /// When the next lease may be over; max(): none is.
  [[nodiscard]] coro::time_point due() const;
  /// The leases that are over. Propose their end, or give them back by not_proposed().
  [[nodiscard]] std::vector<kv::expire_lease> take_expired();
  void not_proposed(const kv::expire_lease& e);
  /// Checkpoints that are due, and those of take_urgent(). Call this every `every`.
  [[nodiscard]] kv::checkpoint_leases take_checkpoints(coro::duration every);
  /// When take_inherited() has work; max(): every inherited lease was renewed or has ended.
  [[nodiscard]] coro::time_point inherited_due() const;
  /// The due checkpoints of leases that were neither granted nor renewed under this leader.
  [[nodiscard]] kv::checkpoint_leases take_inherited();
  /// Checkpoints that have to be in the log before waiting questions can be answered.
  [[nodiscard]] kv::checkpoint_leases take_urgent();
  void not_proposed(const kv::checkpoint_leases& c);

  /// A renewal has arrived. The lease does not expire while the result exists, and has its full time afterwards. So its
  /// client can also ask again if the renewal fails. The result must not outlive the keeper.
  [[nodiscard]] std::shared_ptr<const lease_id> hold(lease_id id);
  [[nodiscard]] bool has_holds() const { return !holds_.empty(); }

  /// Answers as the leader. Nothing: ask again once changed() is true.
  [[nodiscard]] std::optional<kv::result<kv::reply>> answer(const kv::lease_question& q, const kv::caller& by = {});
  /// Whether waiting questions may have an answer now, since the last call.
  [[nodiscard]] bool changed() { return std::exchange(changed_, false); }
  /// Whether adopt() or take_urgent() has something left.
  [[nodiscard]] bool has_work() const { return adopting_ || !urgent_.empty(); }
  [[nodiscard]] std::size_t size() const { return times_.size(); }
  /// Planned looks at leases: at most one for each lease, however often its id was granted.
  [[nodiscard]] std::size_t looks() const { return looks_.size(); }

 private:
  struct time_left {
    coro::time_point until;
    coro::time_point look; ///< its time in looks_; a renewal moves only `until`
    log_index granted;
    bool inherited = true; ///< neither granted nor renewed under this leader
    bool expiring = false; ///< its end is proposed
    bool telling = false;  ///< a checkpoint is proposed
    bool renewing = false; ///< the end of its checkpoint is proposed
  };

  void granted(const kv::lease_record& l) override;
  void ended(lease_id id, log_index granted) override;
  void checkpointed(const kv::lease_record& l) override;

  [[nodiscard]] bool counts_time() const { return leads_ && store_ != nullptr && !store_->standby().is_active(); }
  time_left& time_of(const kv::lease_record& l);
  void restart(const kv::lease_record& l, time_left& t);
  void prolong(lease_id id);
  [[nodiscard]] static kv::lease_checkpoint checkpoint_of(lease_id id, time_left& t, coro::duration left);
  void look_at(lease_id id, time_left& t);
  [[nodiscard]] std::optional<kv::result<kv::reply>> renew(const kv::lease_record& l);
  [[nodiscard]] kv::reply tell_time(const kv::lease_record& l, const kv::lease_question& q);
  [[nodiscard]] bool worth_telling(const kv::lease_record& l, const time_left& t) const;

  const options options_;
  const coro::clock& clock_;
  kv::store* store_ = nullptr;
  bool leads_ = false;
  bool changed_ = false;
  std::uint64_t standby_steps_ = 0;                ///< kv::standby_head::sequence at the last lead()
  absl::flat_hash_map<lease_id, time_left> times_; ///< empty unless it leads
  absl::btree_set<std::pair<coro::time_point, lease_id>> looks_;
  std::optional<lease_id> adopting_; ///< leases after this one
  lease_id looked_at_;               ///< by take_checkpoints()
  std::size_t expiring_ = 0;
  std::vector<kv::lease_checkpoint> urgent_;
  absl::flat_hash_map<lease_id, std::size_t> holds_; ///< renewals that wait, also while this node does not lead yet

  // Rounds of checkpoints for the inherited leases.
  std::size_t inherited_ = 0;
  coro::time_point led_since_;
  coro::time_point round_due_;
  lease_id round_at_; ///< outlasts the term, so short terms reach all leases in turn
};

} // namespace quorumd::node
