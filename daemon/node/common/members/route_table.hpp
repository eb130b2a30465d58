#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/node/common/members/membership.hpp"
#include "daemon/node/common/members/roster.hpp"
#include "daemon/protocol/member_routes.hpp"

#include "daemon/node/common/members/peer_map.hpp"
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::node {

/// Another member's last report.
struct told_routes {
  client::member_routes routes{};
  incarnation data{};    ///< its data directory then; 0: unknown
  bool is_saved = false; ///< it is from before this member's start, so it restricts clients but admits none

  friend bool operator==(const told_routes&, const told_routes&) = default;
};
using routes_by_member = std::map<node_id, told_routes>;

/// The routes of all members at one moment.
struct cluster_routes {
  client::member_routes own{};
  std::string host{}; ///< this member's advertised host for clients, spelled like a domain
  routes_by_member others{};
  bool is_settled = false; ///< a majority has answered since this member's start, and no routes are lost
  bool are_lost = false;   ///< the saved routes were damaged, and some member has not answered since
  /// The union over all members, without ports. So a member whose file lacks a route does not fail open.
  client::member_routes common{};

  /// Null if that member has not told them, and for this member.
  [[nodiscard]] const client::member_routes* of(node_id member) const;
  /// Why `common` closes `default`; empty if it does not.
  [[nodiscard]] std::string closure(const roster& members) const;
  /// Whether members give this port to another keyspace, and are no fewer than those that give it to this one.
  [[nodiscard]] bool is_disputed(std::string_view keyspace, std::uint16_t port) const;
};

/// Collects the routes that the members report in their status. The first group's loop writes; any loop may read.
class route_table {
 public:
  explicit route_table(client::member_routes own = {}, std::string host = {}, bool is_settled = true);

  // --- on the first group's loop ---
  /// At the start. Without a value, the saved routes are lost.
  void restore(std::optional<routes_by_member> saved);
  void learn(node_id member, told_routes its);
  /// Drops the routes of removed and replaced members, and settles the table when enough members have answered.
  void follow(node_id self, const roster& newest, const membership& applied, const peer_map& peers);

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
