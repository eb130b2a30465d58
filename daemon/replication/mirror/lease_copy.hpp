#pragma once

#include "daemon/replication/mirror/key_span.hpp"
#include "daemon/replication/mirror/lease_renewer.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

namespace quorumd::mirror {

/// The granted time of each lease in seconds, by id.
using lease_times = std::map<std::int64_t, std::int64_t>;
[[nodiscard]] std::vector<std::int64_t> ids_of(const lease_times& leases);
/// The leases among these that exist. Calls `pulse` between round trips.
[[nodiscard]] lease_times times_in(remote& cluster, const std::vector<std::int64_t>& ids,
                                   const std::function<void()>& pulse);

/// Gives the target leases of the source, with the same ids. It needs no rights beyond the keys that are copied.
class lease_copy {
 public:
  /// Calls `pulse` between round trips.
  lease_copy(const side& from, key_span& source, key_span& target, std::function<void()> pulse)
      : from_(from)
      , source_(source)
      , target_(target)
      , pulse_(std::move(pulse)) {}

  /// The source's leases among `of_keys`. A copy of all keys also gets the leases without keys. Leases in `known` are
  /// not asked for again.
  [[nodiscard]] lease_times needed(const std::set<std::int64_t>& of_keys, const lease_times& known = {});
  /// Throws a failure if the target uses one of these ids for another lease. `is_shared`: the target is known to have
  /// got leases from the source, or the reverse.
  void refuse_strangers(const lease_times& leases, bool is_shared);
  /// Grants the leases that the target lacks, and adds all to the renewer.
  void grant(const lease_times& leases, lease_renewer& renewer);
  /// Revokes the other leases that this object has granted.
  void revoke_all_but(const lease_times& leases);

 private:
  using descriptions = std::vector<outcome<pb::LeaseTimeToLiveResponse>>;

  /// With their keys.
  [[nodiscard]] descriptions describe(remote& cluster, const std::vector<std::int64_t>& ids);
  [[nodiscard]] std::vector<std::int64_t> listed();
  [[nodiscard]] bool came_from_target();
  [[nodiscard]] std::int64_t least_time_there();
  [[noreturn]] void refuse(std::int64_t id, const std::string& why);

  const side& from_;
  key_span& source_;
  key_span& target_;
  const std::function<void()> pulse_;
  std::set<std::int64_t> granted_;
  std::int64_t least_time_there_ = 0; ///< 0: unknown
  bool can_list_ = true;
};

} // namespace quorumd::mirror
