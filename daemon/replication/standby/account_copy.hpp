#pragma once

#include "daemon/kv/accounts.hpp"
#include "daemon/replication/standby/standby_client.hpp"

#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace quorumd::standby {

/// Gives the standby the users and roles of its source. Only a snapshot has the passwords. It may be large, so a thread
/// fetches it while the standby follows. A source without users needs none. A standby that has turned
/// authentication on by itself keeps its own users while the source has it off.
class account_copy {
 public:
  account_copy(mirror::remote& source, standby_client& target, std::string scratch)
      : source_(source)
      , target_(target)
      , scratch_(std::move(scratch)) {}

  /// Looks for changes now and then, and sends a copy that has arrived.
  void maintain();
  /// The next maintain() looks at once. With `doubts`, it copies them if the source might hide a new password.
  void look_again(bool doubts = false);
  /// Whether the standby had the source's accounts at the last look, or the user may not copy them.
  [[nodiscard]] bool is_settled() const { return is_settled_; }
  /// In place of maintain(), for a source that may be gone for good. It has just answered at these addresses.
  void fetch_if_changed(const std::vector<coro::endpoint>& members);
  /// Sends a copy that has arrived.
  [[nodiscard]] bool is_fetching();
  /// Why the last copy since look_again() has failed; empty if none has.
  [[nodiscard]] const std::string& failure_text() const { return failure_; }

 private:
  using accounts = std::optional<std::vector<kv::account_item>>; ///< nothing: the user may not copy them
  struct fingerprint {
    std::uint64_t hash = 0;
    bool is_empty = false;
    bool covers_passwords = false; ///< etcd 3.4 has no revision of its users
  };

  [[nodiscard]] static std::optional<fingerprint> look(mirror::remote& source);
  void pause_after(coro::time_point began);
  void begin_fetch(mirror::side from, std::uint64_t hash);
  void end_fetch();
  void fail(const failure& why);
  void install(const std::vector<kv::account_item>& items, std::uint64_t hash);
  [[nodiscard]] bool has_authentication();
  void give_up();

  mirror::remote& source_;
  standby_client& target_;
  const std::string scratch_;
  bool is_settled_ = false;
  bool doubts_ = false;
  std::string failure_;
  coro::time_point next_look_;

  std::uint64_t fetched_hash_ = 0;
  coro::time_point fetch_began_ = target_.now();
  std::future<accounts> fetched_;
  std::jthread fetcher_;
};

} // namespace quorumd::standby
