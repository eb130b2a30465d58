#pragma once

#include "daemon/replication/standby/standby_client.hpp"

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <vector>

namespace quorumd::standby {

/// Gives the standby the leases of its source. Grants and ends have no revision, so no watch tells them.
class lease_table {
 public:
  lease_table(mirror::remote& source, standby_client& target)
      : source_(source)
      , target_(target) {}

  /// Another replicator may have changed the standby's leases.
  void forget() { known_.clear(); }
  /// Adds the leases that these records name.
  void provide(const std::vector<kv::source_record>& records);
  /// Also adds the leases without keys, and ends those that the source has ended. It asks only for the times of new
  /// ones, unless it `doubts` them: a client may grant an id again. False: the source does not list its leases.
  [[nodiscard]] bool reconcile(bool doubts = false);

 private:
  [[nodiscard]] std::optional<std::vector<std::int64_t>> of_source();
  [[nodiscard]] std::vector<std::int64_t> of_target();
  void copy(const std::vector<std::int64_t>& ids);
  /// At the standby; 0: it lacks that lease.
  [[nodiscard]] std::int64_t granted_ttl_s(lease_id id);
  void send(const std::vector<kv::source_lease>& leases);

  mirror::remote& source_;
  standby_client& target_;
  absl::flat_hash_map<std::int64_t, std::int64_t> known_; ///< the standby has these ids with these times
};

} // namespace quorumd::standby
