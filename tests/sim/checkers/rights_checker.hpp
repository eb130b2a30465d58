#pragma once

#include "daemon/kv/command.hpp"
#include "tests/sim/checkers/cluster_checkers.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace quorumd::sim {

/// Checks rights against the committed log, without the store's own decisions. Each tenant is a user with a role and a
/// token of the same name, and may use the key of that name until one command takes that right for good. Tenants sign
/// their puts: the value is their name.
class rights_checker {
 public:
  /// The tenant's user, role and token are acknowledged. It has sent nothing yet.
  void moved_in(const std::string& tenant) { lost_at_[tenant] = UINT64_MAX; }
  /// Takes each command of the log once, in order, with the store's revision after it.
  [[nodiscard]] complaint applied(const kv::command& c, std::uint64_t revision);
  /// A read or a watch showed the tenant this key as of this revision.
  [[nodiscard]] complaint saw(const std::string& tenant, std::string_view key, std::uint64_t revision) const;

 private:
  std::map<std::string, std::uint64_t, std::less<>> lost_at_; ///< the revision at which a tenant lost its right
  std::uint64_t revision_ = 1;
};

} // namespace quorumd::sim
