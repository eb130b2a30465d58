#pragma once

#include "coro/task_group.hpp"
#include "daemon/cli/framework/command_context.hpp"
#include "daemon/client/queue_place.hpp"
#include "daemon/kv/command.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace quorumd::cli {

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
  /// Leaves the queue, so that the next claim moves up.
  [[nodiscard]] coro::task<void> leave();
  /// Whether the lease, and with it the key, has ended. Then somebody else may have the name.
  [[nodiscard]] bool lost() const { return lost_; }
  [[nodiscard]] const std::string& key() const { return place_->key(); }

 private:
  coro::task<void> renew();
  [[nodiscard]] coro::task<std::string> holder();
  [[nodiscard]] bool late() const { return session_.loop.now() >= gives_up_at_; }
  coro::task<client::call_result> ask(client::client_body body, coro::time_point latest = coro::time_point::max());
  /// The deadline of a request while the claim waits.
  [[nodiscard]] coro::time_point last_answer_at() const;
  [[nodiscard]] coro::task<bool> gone(std::string key, revision from, bool (*over)());

  command_context& session_;
  const std::string name_;
  const std::string value_;
  const std::chrono::seconds ttl_;
  lease_id lease_;
  std::optional<client::queue_place> place_;
  coro::time_point gives_up_at_ = coro::time_point::max();
  bool lost_ = false;
  std::string why_;
  coro::task_group renewing_;
};

/// Handles SIGINT, SIGTERM and SIGHUP from now on: they no longer end the process, but set asked_to_end().
void heed_signals();
[[nodiscard]] bool asked_to_end();

} // namespace quorumd::cli
