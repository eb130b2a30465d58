#pragma once

#include "daemon/client/client.hpp"

#include <cstdint>
#include <string_view>

namespace quorumd::client {

/// Notices that another history has replaced the one that a client has seen: the cluster has another id, or its
/// revision has gone back. Revisions from before then mean nothing, and a watch from one of them would miss changes.
class restore_detector {
 public:
  /// Sends a request that may be repeated, and learns from the answer. Several clients of one loop may share this
  /// object.
  [[nodiscard]] coro::task<call_result> call(client* c, client_body body, coro::time_point deadline,
                                             kv::session_call as = {});

  /// How often the history was replaced.
  [[nodiscard]] std::uint64_t restores() const { return restores_; }
  /// The highest revision that was seen in the replaced histories.
  [[nodiscard]] revision highest_replaced() const { return highest_replaced_; }

 private:
  cluster_id cluster_;
  revision highest_;
  revision highest_replaced_;
  std::uint64_t restores_ = 0;
};

/// The cheapest linearizable read that a watcher of the range may make. A quiet watch sends it now and then: it shows a
/// revision that went back, and makes the client leave a member that is cut off.
[[nodiscard]] range_read revision_probe(std::string_view key, std::string_view range_end);

inline constexpr const char* restored_text =
    "a restore or a recovery replaced the cluster, so its revisions differ from those that this watch has seen";

} // namespace quorumd::client
