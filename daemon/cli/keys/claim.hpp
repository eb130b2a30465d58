#pragma once

#include "coro/task_group.hpp"
#include "daemon/cli/framework/command_context.hpp"
#include "daemon/cli/keys/command_guard.hpp"
#include "daemon/client/lease_life.hpp"
#include "daemon/client/queue_place.hpp"
#include "daemon/kv/command.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace quorumd::cli {

/// A revoked lease frees the name at once, and its holder learns that at the same time as the next claim. So the holder
/// has only `revoked_grace` between SIGTERM and SIGKILL, and the next claim waits for `takeover_pause`.
inline constexpr std::chrono::milliseconds revoked_grace{250};
inline constexpr std::chrono::milliseconds takeover_pause{1000};

/// A place in the queue for a name. Follows etcd's recipe, so etcd's clients use the same queue: each claim is a key
/// NAME/LEASE, attached to a lease that is renewed while the claim is held. The oldest key has the name.
class claim {
 public:
  claim(command_context& s, std::string name, std::string value, std::chrono::seconds ttl);
  ~claim();

  /// Joins the queue. Returns the exit code if that fails.
  [[nodiscard]] coro::task<std::optional<int>> stand();
  /// Makes wait() end at this time, with the exit code 75.
  void give_up_at(coro::time_point t) { gives_up_at_ = t; }
  /// Waits until this claim is the oldest. Returns the exit code if that fails. Ends early if `over` returns true.
  [[nodiscard]] coro::task<std::optional<int>> wait(bool (*over)());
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
  [[nodiscard]] const std::string& key() const { return place_->key(); }
  /// Higher than that of every earlier holder.
  [[nodiscard]] revision fence() const { return place_->created(); }

 private:
  using standing = client::queue_place::standing;

  [[nodiscard]] coro::task<boost::system::result<standing, client::call_error>> look(coro::time_point latest);
  [[nodiscard]] coro::task<void> watch_own_key();
  [[nodiscard]] coro::task<std::string> holder();
  [[nodiscard]] bool late() const { return session_.loop.now() >= gives_up_at_; }
  coro::task<client::call_result> ask(client::client_body body, coro::time_point latest = coro::time_point::max());
  /// The deadline of a request while the claim waits.
  [[nodiscard]] coro::time_point last_answer_at() const;
  [[nodiscard]] coro::task<void> await_deletion(std::string key, bool (*over)());
  [[nodiscard]] coro::task<bool> predecessor_may_work(revision waited_at);

  command_context& session_;
  const std::string name_;
  const std::string value_;
  const std::chrono::seconds ttl_;
  std::shared_ptr<client::lease_life> life_;
  std::optional<client::queue_place> place_;
  coro::time_point gives_up_at_ = coro::time_point::max();
  revision looked_at_;
  std::uint64_t looked_on_ = 0; ///< the number of that connection
  coro::task_group keeping_;
};

/// Handles SIGINT, SIGTERM and SIGHUP from now on: they no longer end the process, but set asked_to_end().
void heed_signals();
[[nodiscard]] bool asked_to_end();

} // namespace quorumd::cli
