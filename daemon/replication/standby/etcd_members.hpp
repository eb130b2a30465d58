#pragma once

#include "daemon/replication/standby/fence.hpp"

#include <map>
#include <memory>
#include <string>

namespace quorumd::standby {

/// Finds out when the last member of a fenced etcd has stopped.
///
/// A member without a quorum still serves reads, and a frozen one will again. So an address counts as stopped only if
/// it takes no connection, closes it, or belongs to quorumd. A stopping member serves on for seconds after it
/// has closed a client port, and a forwarded port keeps its old connections. etcd closes its port for other members
/// last, so that one must be closed too, or belong to quorumd.
class etcd_members {
 public:
  etcd_members(mirror::remote& source, coro::network& plain, standby_client& target)
      : source_(source)
      , plain_(plain)
      , target_(target) {}

  /// Writes the addresses into the checkpoint. The endpoints may name only some members, or a balancer. Throws a
  /// refusal.
  void note();
  [[nodiscard]] fence::finding check();

 private:
  struct connection {
    explicit connection(mirror::side s)
        : side(std::move(s)) {}
    const mirror::side side;
    mirror::remote member{side};
  };

  [[nodiscard]] fence::service ask(const coro::endpoint& at);
  /// Whether a server takes connections there, and is not quorumd.
  [[nodiscard]] bool may_be_etcd(const coro::endpoint& at);
  [[nodiscard]] bool holds_connection(const coro::endpoint& at);

  mirror::remote& source_;
  coro::network& plain_;
  standby_client& target_;
  std::map<std::string, std::unique_ptr<connection>> connections_; ///< a log-in may take long
};

} // namespace quorumd::standby
