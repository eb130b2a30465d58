#pragma once

#include "daemon/kv/copy_limits.hpp"
#include "daemon/kv/quota.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/common/members/node_observer.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/state/applier.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::node {

[[nodiscard]] kv::quota_use quota_use_of(const kv::store& s);
struct quota_excess {
  kv::quota_use use; ///< unless it is full, the request alone exceeds the quota

  [[nodiscard]] std::string message(kv::keyspace_id of) const;
};
/// Nothing if the store takes a request of that size. A store that its keys fill takes none, and any other store takes
/// all that are smaller than the whole quota. So puts are refused exactly while the alarm stands.
[[nodiscard]] std::optional<quota_excess> quota_objection(const kv::store& s, std::uint64_t request_bytes);
/// Nothing for all writes but those of links. See kv::copy_limits.
[[nodiscard]] std::optional<kv::copy_refusal> copy_objection(const kv::store& s, const write_request& r,
                                                             std::uint64_t free_bytes, std::uint64_t pending_bytes);
/// Whether the command adds a user, a role, a grant or a permission.
[[nodiscard]] bool adds_account(const kv::command& c);
/// Whether the write does so, and full memory refuses it. The first MiB in the root keyspace is exempt, because an
/// operator may need a user to delete keys.
[[nodiscard]] bool adds_dispensable_account(const kv::store& s, const write_request& r);
/// Whether a put must wait: for a compaction, or for the effect of the writes in flight, which may add so much.
[[nodiscard]] bool must_wait_for_quota(const kv::store& s, std::uint64_t growth_bytes);

/// The cluster's limit on the size of the store (storage.quota_bytes). Belongs to the group's loop.
class store_quota {
 public:
  store_quota(const applier& state, node::observer& observer)
      : state_(state)
      , observer_(observer) {}

  /// Whether puts are refused.
  [[nodiscard]] bool is_full() const;

  /// Tells the observer when the quota is nearly used, and when it is not any more; called a few times a second.
  void maintain();
  /// Whether the quota is nearly used, as the observer knows it.
  [[nodiscard]] bool is_nearly_used() const { return nearly_used_; }

 private:
  /// Without the history if that yields to keys.
  [[nodiscard]] kv::quota_use use() const;

  const applier& state_;
  node::observer& observer_;
  bool nearly_used_ = false;
};

} // namespace quorumd::node
