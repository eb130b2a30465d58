#pragma once

#include "daemon/replication/mirror/key_span.hpp"
#include "daemon/replication/standby/standby_client.hpp"

#include <memory>
#include <string>
#include <vector>

namespace quorumd::standby {

/// The promotion cannot go on, and is aborted. The text says why.
struct refusal : failure {
  using failure::failure;
};

/// Keeps the source from taking writes. A fence outlasts restarts of the source and of the replicator.
///
/// Each fence has a random id, which the checkpoint has before. So a replicator that was paused during an abort cannot
/// lift the fence of a later promotion, and a restored backup of the standby does not take that fence for its own.
class fence {
 public:
  virtual ~fence() = default;

  /// Fences the source with the checkpoint's newest id, and returns its last revision. Throws a refusal.
  [[nodiscard]] virtual revision raise() = 0;
  /// The standby has everything. False: the fence has not stood all the time. Throws a refusal.
  [[nodiscard]] virtual bool confirm() = 0;

  enum class service : std::uint8_t {
    ended,     ///< no client can take the source for the current store
    continues, ///< clients can still read stale keys there, and renew leases
    refuses,   ///< a member answers, but not to the replicator's user
    unknown,   ///< a member runs, but does not answer
    foreign,   ///< another cluster of etcd has one of its addresses, and would take the clients' writes
    unfenced,  ///< somebody has lifted the fence
  };
  struct finding {
    service is = service::ended;
    std::vector<coro::endpoint> answering{}; ///< the addresses at which the source has answered
    std::string foreign{};                   ///< with service::foreign: that address
  };
  /// Call it after confirm(). It also returns if the source is gone.
  [[nodiscard]] virtual finding check() = 0;

  /// Finds the fences whose ids the checkpoint has. lift() removes only those. False: there are none.
  virtual bool find_own() = 0;
  virtual void lift() = 0;
};

/// etcd's CORRUPT alarm stops writes and the expiry of leases, but no reads. So its members must be stopped too.
[[nodiscard]] std::unique_ptr<fence> make_etcd_fence(mirror::key_span& source, coro::network& plain,
                                                     standby_client& target);
/// The source becomes a standby of the target.
[[nodiscard]] std::unique_ptr<fence> make_keyspace_fence(const native_side& source, standby_client& target);

} // namespace quorumd::standby
