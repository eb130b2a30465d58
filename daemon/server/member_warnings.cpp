#include "daemon/server/member_warnings.hpp"

#include "config/address.hpp"
#include "wire/member_endpoints.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace quorumd::daemon {

void warn_about_members(const config::settings& s, const wire::local_identity& self, const std::string& difference) {
  if (!difference.empty())
    spdlog::warn("cluster.members in the configuration differs from the members of the running cluster: {}. The "
                 "configuration has no effect. Use 'quorumd member' to change the members",
                 difference);
  const auto own = std::ranges::find(self.members, self.id, &wire::member::id);
  if (self.by_charter || self.members.size() < 2 || own == self.members.end()) return;
  const auto dialed = config::parse_address(own->address);
  if (dialed.has_error() || config::may_lead_to(*dialed, s.listen.peer) ||
      wire::is_at(own->address, own->urls, s.advertise.peer.text()))
    return;
  spdlog::warn("the other members know {0} at {1}, but listen.peer is {2}. Correct it. If {0} has moved, give the new "
               "address to 'quorumd member update'",
               self.name, own->address, s.listen.peer.text());
}

} // namespace quorumd::daemon
