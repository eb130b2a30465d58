#pragma once

#include "daemon/api/auth/keyspace_pass.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

namespace quorumd::api {

/// A client may belong to a keyspace or a route that this member does not know yet. So the first writes of its
/// connection to `default` wait until the member has caught up. In a cluster with keyspaces, a majority must confirm
/// that. Linearizable reads need no such step: they wait anyway, and an evicted connection drops their answers.
class early_writes : public std::enable_shared_from_this<early_writes> {
 public:
  /// Null if the connection's writes need not wait.
  [[nodiscard]] static std::shared_ptr<early_writes> for_connection(node::keyspace_host& host,
                                                                    std::shared_ptr<const keyspace_pass> pass);
  early_writes(node::keyspace_host& host, std::shared_ptr<const keyspace_pass> pass)
      : host_(host)
      , pass_(std::move(pass)) {}

  // --- on the connection's loop ---
  /// Whether further writes may go straight to the group. They then pass no earlier one.
  [[nodiscard]] bool is_over() const { return is_confirmed_ && under_way_ == 0; }
  /// Takes all writes.
  void submit(std::vector<node::write_request>& writes);

 private:
  // --- on the group's loop ---
  void ask(node::keyspace& space);
  void decide(node::keyspace& space, node::request_errc failure);

  node::keyspace_host& host_;
  const std::shared_ptr<const keyspace_pass> pass_;
  std::atomic<std::size_t> under_way_{0}; ///< writes that this class has not passed on or failed yet
  std::atomic<bool> is_confirmed_{false};
  std::deque<node::write_request> waiting_; ///< belongs to the group's loop
};

/// On the group's loop. False: the request has failed, because the client must not reach this keyspace.
[[nodiscard]] bool is_in_its_keyspace(node::keyspace& space, const keyspace_pass& pass, const node::reply_to& to);

} // namespace quorumd::api
