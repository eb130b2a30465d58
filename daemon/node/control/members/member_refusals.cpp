#include "daemon/node/control/members/member_refusals.hpp"

#include "coro/net.hpp"

namespace quorumd::node {

std::string not_added_yet(const client::join_request& r, const std::string& cluster_name) {
  const std::string text =
      r.name + " is no member of cluster " + cluster_name + " yet: run 'quorumd member add " + r.name + "=";
  const auto at = coro::parse_endpoint(r.address);
  if (at && (at->host == "*" || at->host.find_first_not_of("0.:") == std::string::npos)) // every interface
    return text + "HOST:" + std::to_string(at->port) + "', where HOST is the address at which the others reach it";
  return text + (r.address.empty() ? "HOST:PORT" : r.address) + "'";
}

std::string discards_other_history(const client::member_change& c, const roster& members,
                                   const wire::peer_sender* streams) {
  const bool discards = c.action == client::member_action::remove || c.action == client::member_action::replace;
  if (!discards || c.force || streams == nullptr) return {};
  wire::absence_map absent = streams->absent();
  for (const client::member_spec& m : c.members)
    if (const wire::absence& a = absent[members.find(m.name)]; a.why == wire::absence::cause::split)
      return "the other members lack the data of " + m.name + ", because " + a.reason;
  return {};
}

std::string lacks_majority(const voter_census& v) {
  const std::size_t voters = v.sound.size() + v.lagging.size() + v.silent.size();
  if (v.sound.size() > voters / 2) return {};
  const std::string start = "of the " + std::to_string(voters) + " voters there would be, ";
  if (v.sound.size() + v.lagging.size() > voters / 2)
    return start + "the majority needs " + joined(v.lagging) +
           ", whose log lags by seconds: writes could stop. Wait, or repair the disk first";
  std::vector<std::string> live = v.sound;
  live.insert(live.end(), v.lagging.begin(), v.lagging.end());
  return start + std::to_string(live.size()) + (live.size() == 1 ? " answers (" : " answer (") +
         (live.empty() ? "none" : joined(live)) + ", not " + joined(v.silent) +
         "): no majority, so nothing could be written. Start what is missing or add others first";
}

} // namespace quorumd::node
