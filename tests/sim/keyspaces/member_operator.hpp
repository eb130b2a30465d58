#pragma once

#include "tests/sim/keyspaces/client_host.hpp"

namespace quorumd::sim {

/// Adds, removes and replaces members. It destroys a member as soon as the cluster says that it has left, so a group
/// that still counts on it loses its quorum.
class member_operator {
 public:
  member_operator(keyspaces_world& w, client_host& h, prng p)
      : world_(w)
      , host_(h)
      , random_(p) {}

  /// Each change is repeated until it is complete, also after `until`.
  [[nodiscard]] coro::task<void> work(coro::time_point until);

 private:
  /// Asks a random member, after a short pause.
  [[nodiscard]] coro::task<client::call_result> ask(client::client_body body);
  /// `replaced` is 0 for a plain addition.
  [[nodiscard]] coro::task<void> add(node_id replaced);
  [[nodiscard]] coro::task<void> await_vote(node_id id);
  [[nodiscard]] coro::task<void> remove(node_id id);

  keyspaces_world& world_;
  client_host& host_;
  prng random_;
};

} // namespace quorumd::sim
