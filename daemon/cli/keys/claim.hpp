#pragma once

#include "daemon/cli/framework/command_context.hpp"
#include "daemon/cli/keys/command_guard.hpp"
#include "daemon/client/lease_keeper.hpp"
#include "daemon/client/lock_waiter.hpp"
#include "daemon/client/restore_detector.hpp"
#include "daemon/kv/command.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace quorumd::cli {

/// A revoked lease frees the name at once, and its holder learns that at the same time as the next claim. So the holder
/// has only `revoked_grace` between SIGTERM and SIGKILL, and the next claim waits for `takeover_pause`.
inline constexpr std::chrono::milliseconds revoked_grace{250};
inline constexpr std::chrono::milliseconds takeover_pause{1000};

/// The lock of `lock` and `elect`. Unlike a lock of the library, it guards processes that cannot check it themselves.
/// So it says when they must end, and gives those of a revoked predecessor time to do so.
class claim {
 public:
  claim(command_context& s, std::string name, std::string value, std::chrono::seconds ttl);

  /// Joins the queue. Returns the exit code if that fails.
  [[nodiscard]] coro::task<std::optional<int>> stand();
  /// Waits until this claim is the oldest, or asked_to_end(). Returns the exit code if that fails: 75 at `until`.
  [[nodiscard]] coro::task<std::optional<int>> wait(coro::time_point until);
  /// Tells the next claim that the work has ended, which spares it the takeover_pause.
  [[nodiscard]] coro::task<void> announce_release();
  /// Leaves the queue, so that the next claim moves up.
  [[nodiscard]] coro::task<void> leave();
  /// Whether the lease or the key is gone. Then somebody else may have the name.
  [[nodiscard]] bool lost() const { return life_->has_ended(); }
  /// When work must end without a further renewal. Both times are before the lease can expire.
  [[nodiscard]] guard_order limit() const;
  [[nodiscard]] bool is_running_out() const { return client::uptime() >= limit().terminate_at; }
  /// The error for a claim that is lost or has run out.
  [[nodiscard]] error loss() const;
  [[nodiscard]] const std::string& key() const { return waiter_->place().key(); }
  /// Higher than that of every earlier holder.
  [[nodiscard]] revision fence() const { return waiter_->place().created(); }

 private:
  using limits = client::lock_waiter::limits;

  [[nodiscard]] coro::task<client::call_result> ask(client::client_body body, coro::time_point deadline);
  [[nodiscard]] coro::task<std::optional<int>> take_lease();
  [[nodiscard]] coro::task<std::string> holder(limits l);
  [[nodiscard]] coro::task<bool> predecessor_may_work(limits l);
  void watch_key();

  command_context& session_;
  const std::string name_;
  const std::string value_;
  const std::chrono::seconds ttl_;
  std::shared_ptr<client::lease_life> life_;
  client::restore_detector detector_;
  std::optional<client::client> other_members_; ///< see watch_key()
  client::lease_keeper keeper_;
  std::optional<client::lock_waiter> waiter_;
};

/// Handles SIGINT, SIGTERM and SIGHUP from now on: they no longer end the process, but set asked_to_end().
void heed_signals();
[[nodiscard]] bool asked_to_end();

} // namespace quorumd::cli
