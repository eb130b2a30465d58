#include "daemon/node/control/members/member_refusals.hpp"

#include "coro/net.hpp"

#include <format>

namespace quorumd::node {

std::string not_added_yet(const client::join_request& r, const std::string& cluster_name) {
  const std::string text =
      std::format("{} is no member of cluster {} yet: run 'quorumd member add {}=", r.name, cluster_name, r.name);
  const auto at = coro::parse_endpoint(r.address);
  if (at && (at->host == "*" || at->host.find_first_not_of("0.:") == std::string::npos)) // every interface
    return std::format("{}HOST:{}', where HOST is the address at which the others reach it", text, at->port);
  return text + (r.address.empty() ? "HOST:PORT" : r.address) + "'";
}

std::optional<change_refusal> discards_other_history(const client::member_change& c, const roster& members,
                                                     const wire::peer_sender* streams) {
  const bool discards = c.action == client::member_action::remove || c.action == client::member_action::replace;
  if (!discards || c.force || streams == nullptr) return std::nullopt;
  wire::absence_map absent = streams->absent();
  for (const client::member_spec& m : c.members)
    if (const wire::absence& a = absent[members.find(m.name)]; a.why == wire::absence::cause::split)
      return change_refusal{std::format("the other members lack the data of {}, because {}", m.name, a.reason),
                            wire::request_errc::refused, client::error_detail::force_discards_data};
  return std::nullopt;
}

std::optional<change_refusal> lacks_majority(const voter_census& v) {
  const std::size_t voters = v.sound.size() + v.lagging.size() + v.silent.size();
  if (v.sound.size() > voters / 2) return std::nullopt;
  const auto refuse = [voters](std::string_view what) {
    return change_refusal{std::format("of the {} voters there would be, {}", voters, what), wire::request_errc::refused,
                          client::error_detail::force_risks_majority};
  };
  if (v.sound.size() + v.lagging.size() > voters / 2)
    return refuse(std::format(
        "the majority needs {}, whose log lags by seconds: writes could stop. Wait, or repair the disk first",
        joined(v.lagging)));
  std::vector<std::string> live = v.sound;
  live.insert(live.end(), v.lagging.begin(), v.lagging.end());
  return refuse(std::format(
      "{} {} ({}, not {}): no majority, so nothing could be written. Start what is missing or add others first",
      live.size(), live.size() == 1 ? "answers" : "answer", live.empty() ? "none" : joined(live), joined(v.silent)));
}

} // namespace quorumd::node
