#include "config/warnings.hpp"

#include <algorithm>

namespace quorumd::config {

namespace {

/// Whether a member runs on another machine, as far as the addresses show it.
bool has_other_machines(const cluster_settings& c) {
  if (!c.join.host.empty()) return !c.join.loopback();
  if (c.joins()) return std::ranges::any_of(c.join_peers, [](const auto& p) { return !parse_address(p)->loopback(); });
  return c.members.size() > 1 &&
         std::any_of(c.members.begin(), c.members.end(), [](const member& m) { return !m.peer.loopback(); });
}

} // namespace

std::vector<std::string> warnings(const settings& s) {
  std::vector<std::string> out;
  if (s.advertise.client.loopback() && has_other_machines(s.cluster))
    out.push_back("clients are told to connect to " + s.advertise.client.text() +
                  ", which only this machine can reach. Set advertise.client to an address that clients can reach, and "
                  "listen.client to one that accepts them");
  return out;
}

} // namespace quorumd::config
