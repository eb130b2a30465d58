#pragma once

#include "daemon/api/auth/keyspace_pass.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/node/requests/request.hpp"

#include <atomic>
#include <cstddef>
#include <vector>

namespace quorumd::api {

/// A client's certificate may select a keyspace that this member does not know yet. So the first writes of its
/// connection to `default` wait until a majority has confirmed the member's state. Linearizable reads need no such
/// step: they wait anyway, and an evicted connection drops their answers. Belongs to the connection's loop.
class early_writes {
 public:
  /// Without a pass, no write waits.
  early_writes(node::keyspace_host& host, const keyspace_pass* pass)
      : host_(host)
      , pass_(pass)
      , is_early_(pass_ != nullptr && (!host.auth().known() || pass_->needs_current_member())) {}

  [[nodiscard]] bool is_early() const { return is_early_; }
  /// Takes all writes.
  void submit(std::vector<node::write_request>& writes);
  /// On the group's loop. False: the request has failed, because it must not reach this keyspace.
  [[nodiscard]] bool is_in_its_keyspace(node::keyspace& space, const node::reply_to& to) const;

 private:
  void wait(node::keyspace& space, std::vector<node::write_request>& writes);
  void decide(node::keyspace& space, node::request_errc failure);

  node::keyspace_host& host_;
  const keyspace_pass* const pass_;
  bool is_early_;
  std::atomic<std::size_t> under_way_{0}; ///< writes that this class has not passed on or failed yet
  std::atomic<bool> is_confirmed_{false};
  std::vector<node::write_request> waiting_; ///< belongs to the group's loop
};

} // namespace quorumd::api
