#include "daemon/node/control/members/member_traits.hpp"

#include "consensus/raft/quorum.hpp"
#include "coro/net.hpp"
#include "daemon/protocol/timetable.hpp"

#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

std::string set_timetable(const client::member_spec& asked, member_record& record) {
  if (asked.timetable == client::no_timetable) {
    record.timetable.clear();
    return {};
  }
  if (record.witness) return asked.name + " is a witness and never leads, so it needs no timetable";
  const auto read = client::timetable::parse(asked.timetable);
  if (const auto* mistake = std::get_if<std::string>(&read)) return asked.name + ": " + *mistake;
  if (const std::string why = std::get<client::timetable>(read).why_unusable(); !why.empty())
    return asked.name + ": on the leader's machine, " + why;
  record.timetable = asked.timetable;
  return {};
}

} // namespace

std::string set_traits(client::member_action action, const client::member_spec& asked, member_record& record) {
  if (asked.witness && action != client::member_action::add)
    return asked.name + ": only a new member can become a witness";
  if (asked.priority && *asked.priority > client::priority_most)
    return asked.name + ": a priority is at most " + std::to_string(client::priority_most) + ", and " +
           std::to_string(*asked.priority) + " was asked for";
  if (asked.priority) record.priority = *asked.priority;
  if (asked.witness) record.witness = true; // this never changes
  return asked.timetable.empty() ? std::string() : set_timetable(asked, record);
}

std::string set_address(node_id id, const std::string& address, roster& next) {
  member_record& r = next.records[id];
  if (!coro::parse_peer_address(address))
    return r.name + ": expected the address at which other members reach it, as HOST:PORT, got '" +
           address.substr(0, 80) + "'";
  if (r.unnamed() && address.size() > client::member_name_max)
    return r.name + " is called by its address until it comes, which must be no longer than a name may be, " +
           std::to_string(client::member_name_max) + " bytes";
  for (const auto& [other, record] : next.records)
    if (other != id && record.address == address && raft::is_member(next.members, other))
      return r.name + ": " + record.name + " is at " + address + " already";
  if (r.unnamed()) r.name = address;
  if (std::exchange(r.address, address) != address) r.urls.clear();
  return {};
}

} // namespace quorumd::node
