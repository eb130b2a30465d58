#pragma once

#include "coro/task_group.hpp"
#include "daemon/client/client.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/etcd/dialer.hpp"

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

namespace quorumd::sim {

/// A stranger and a user without a role. They ask members everything that they may not, in gRPC and in quorumd's own
/// protocol, whatever state the member is in. Any success is a complaint, and so is a change of the secret key.
///
/// A member must refuse them from the moment at which it has applied `auth enable`, for all its later starts. A member
/// with a data directory that is younger than that command must refuse them always.
class strangers {
 public:
  static constexpr std::string_view secret_key = "z";

  strangers(scheduler& s, cluster& c, counters& n);
  /// Shut the cluster down first.
  ~strangers();

  /// Authentication is on for good, and the secret key was written once before. The token is that of the user.
  void begin(std::string token);
  /// Asks a few things every few milliseconds, and everything of each member that starts, until stop().
  void keep_asking();
  void stop() { stopped_ = true; }
  /// Asks the member everything, as each of the two.
  void ask_everything(node_id of);
  /// Whether no question waits for its answer.
  [[nodiscard]] bool idle() const { return rounds_.empty() && native_calls_ == 0; }

 private:
  class round;
  void look_at_members();
  void look_at_secret(node_id at);
  /// Asks one question in so many.
  void ask(node_id of, bool as_user, std::uint64_t one_in);
  coro::task<void> ask_natively(client::client* line, client::client_body body, bool as_user);
  coro::task<void> end();

  scheduler& clock_;
  cluster& cluster_;
  counters& counters_;
  prng random_;
  sim_entropy entropy_;
  etcd::dialer dialer_;
  std::unique_ptr<coro::task_group> tasks_;
  std::unique_ptr<coro::task_group> ending_;
  std::string token_;
  std::set<node_id> guarded_;       ///< these members must refuse
  std::set<node_id> without_users_; ///< witnesses and new founders tell everybody who the members are
  std::map<node_id, std::uint64_t> starts_seen_;
  std::map<std::pair<node_id, bool>, std::unique_ptr<client::client>> native_; ///< by member, and whether as the user
  std::list<round> rounds_;
  std::uint64_t native_calls_ = 0;
  bool stopped_ = false;
};

} // namespace quorumd::sim
