#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/client/member_routes.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// The routes of all members at one moment.
struct cluster_routes {
  client::member_routes own{};
  std::string host{}; ///< this member's advertised host for clients, spelled like a domain
  /// The members that have answered. An earlier version answers without routes.
  std::map<node_id, std::optional<client::member_routes>> others{};
  bool is_settled = false; ///< a majority has answered since this member's start
  /// The union over all members, without ports. So a member whose file lacks a route does not fail open.
  client::member_routes common{};

  /// Null if that member has not told them, and for this member.
  [[nodiscard]] const client::member_routes* of(node_id member) const;
  /// Whether members give this port to another keyspace, and are no fewer than those that give it to this one.
  [[nodiscard]] bool is_disputed(std::string_view keyspace, std::uint16_t port) const;
};

/// Collects the routes that the members report in their status. The first group's loop writes; any loop may read.
class route_table {
 public:
  explicit route_table(client::member_routes own = {}, std::string host = {}, bool is_settled = true);

  // --- on the first group's loop ---
  void learn(node_id member, const std::optional<client::member_routes>& its);
  void forget_if(const std::function<bool(node_id)>& is_gone);
  void settle();

  // --- from any loop ---
  [[nodiscard]] std::shared_ptr<const cluster_routes> now() const;
  /// Grows with each change of now(), and is never 0.
  [[nodiscard]] std::uint64_t changes() const { return changes_.load(); }
  /// This member's routes, as far as they fit into a status.
  [[nodiscard]] const client::member_routes& report() const { return report_; }

 private:
  void publish(cluster_routes next);

  const client::member_routes report_;
  mutable std::mutex mutex_; ///< held to copy the pointer
  std::shared_ptr<const cluster_routes> now_;
  std::atomic<std::uint64_t> changes_{0};
};

} // namespace quorumd::node
