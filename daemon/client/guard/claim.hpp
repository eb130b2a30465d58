#pragma once

#include "daemon/client/context.hpp"
#include "daemon/client/guard/command_guard.hpp"
#include "daemon/client/guard/guarded_command.hpp"
#include "daemon/client/kept_leases.hpp"
#include "daemon/client/lock_waiter.hpp"
#include "daemon/client/restore_detector.hpp"
#include "daemon/kv/command.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace quorumd::client {

/// A revoked lease frees the name at once, and its holder learns that at the same time as the next claim. So the holder
/// has only `revoked_grace` between SIGTERM and SIGKILL, and the next claim waits for `takeover_pause`.
inline constexpr std::chrono::milliseconds revoked_grace{250};
inline constexpr std::chrono::milliseconds takeover_pause{1000};

/// The oldest key under a name.
struct claim_holder {
  std::string key;
  std::string value;
  bool has_lease = true;
};

struct claim_failure {
  enum class kind : std::uint8_t {
    call_failed,  ///< see `call`
    lost,         ///< the lease has ended, or the key is gone
    ran_out,      ///< no member renewed the lease in time
    refused,      ///< the same, because the cluster refuses the caller: see `call`
    blocked,      ///< `holder` has only the key, which has no lease and is before this claim
    held,         ///< the time to wait is over; `holder` is set if it is known
    time_is_over, ///< the same, while the cluster gave no answer: see `call`
  };
  kind what = kind::call_failed;
  call_error call{};
  std::optional<claim_holder> holder{};
};

/// A lock that guards processes, for `lock` and `elect`. Unlike the holder of a lock of the library, they cannot check
/// it themselves. So the claim says when they must end, and a guard process ends them on time even if this process is
/// stopped or killed (command_guard.hpp).
///
///     enter() ─▶ queued ── wait() ─▶ held ── run() or hold() ─▶ leave()
///
/// The processes of two holders never run at once, as long as the clocks run at the same rate: they are killed before
/// the lease can expire. A lease may also be revoked, so a claim waits for a predecessor that announced no release.
/// Call leave() in any state before destroying it. Belongs to the client's loop.
class claim {
 public:
  using outcome = std::optional<claim_failure>;

  /// `is_interrupted` ends wait(), run() and hold() early, for example after a signal.
  claim(context& s, std::string name, std::string value, std::chrono::seconds ttl, bool (*is_interrupted)());

  /// Joins the queue.
  [[nodiscard]] coro::task<outcome> enter();
  /// Waits until this claim is the oldest, or is interrupted. It calls `waits_for` once if another claim is older.
  [[nodiscard]] coro::task<outcome> wait(coro::time_point until,
                                         std::function<void(const std::optional<claim_holder>&)> waits_for);
  /// Holds the name until the claim is interrupted.
  [[nodiscard]] coro::task<outcome> hold();
  /// Holds the name until the command has ended. After an interruption the command gets SIGTERM, and SIGKILL after
  /// `kill_after`. The command must have begun with limit(), and outlive the call.
  [[nodiscard]] coro::task<outcome> run(guarded_command* command, std::optional<std::chrono::milliseconds> kill_after);
  /// Tells the next claim that the work has ended, which spares it the takeover_pause.
  [[nodiscard]] coro::task<void> announce_release();
  /// Leaves the queue, so that the next claim moves up.
  [[nodiscard]] coro::task<void> leave();
  /// When work must end without a further renewal. Both times are before the lease can expire.
  [[nodiscard]] guard_order limit() const;
  [[nodiscard]] const std::string& key() const { return waiter_->place().key(); }
  /// Higher than that of every earlier holder.
  [[nodiscard]] revision fence() const { return waiter_->place().created(); }

 private:
  using limits = lock_waiter::limits;

  [[nodiscard]] coro::task<call_result> ask(client_body body, coro::time_point deadline);
  [[nodiscard]] bool lost() const { return life_->has_ended(); }
  [[nodiscard]] bool is_running_out() const { return uptime() >= limit().terminate_at; }
  [[nodiscard]] claim_failure loss() const;
  [[nodiscard]] coro::task<outcome> take_lease();
  [[nodiscard]] coro::task<std::optional<claim_holder>> holder(limits l);
  [[nodiscard]] coro::task<bool> predecessor_may_work(limits l);
  void watch_key();

  context& cluster_;
  const std::string name_;
  const std::string value_;
  const std::chrono::seconds ttl_;
  bool (*const is_interrupted_)();
  std::shared_ptr<lease_life> life_;
  restore_detector detector_;
  std::optional<client> other_members_; ///< see watch_key()
  kept_leases keeper_;
  std::optional<lock_waiter> waiter_;
};

} // namespace quorumd::client
