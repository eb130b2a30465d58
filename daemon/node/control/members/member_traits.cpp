#include "daemon/node/control/members/member_traits.hpp"

#include "consensus/raft/quorum.hpp"
#include "coro/net.hpp"
#include "daemon/protocol/timetable.hpp"

#include <format>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

std::optional<change_refusal> set_timetable(const client::member_spec& asked, member_record& record) {
  if (asked.timetable == client::no_timetable) {
    record.timetable.clear();
    return std::nullopt;
  }
  if (record.witness)
    return change_refusal{std::format("{} is a witness and never leads, so it needs no timetable", asked.name)};
  const auto read = client::timetable::parse(asked.timetable);
  if (const auto* mistake = std::get_if<std::string>(&read))
    return change_refusal{std::format("{}: {}", asked.name, *mistake)};
  if (const auto zone = std::get<client::timetable>(read).missing_zone())
    return change_refusal{std::format("{}: on the leader's machine, {}", asked.name, zone->message())};
  record.timetable = asked.timetable;
  return std::nullopt;
}

} // namespace

std::optional<change_refusal> set_traits(client::member_action action, const client::member_spec& asked,
                                         member_record& record) {
  if (asked.witness && action != client::member_action::add)
    return change_refusal{std::format("{}: only a new member can become a witness", asked.name)};
  if (asked.priority && *asked.priority > client::priority_most)
    return change_refusal{std::format("{}: a priority is at most {}, and {} was asked for", asked.name,
                                      client::priority_most, *asked.priority)};
  if (asked.priority) record.priority = *asked.priority;
  if (asked.witness) record.witness = true; // this never changes
  return asked.timetable.empty() ? std::nullopt : set_timetable(asked, record);
}

std::optional<change_refusal> set_address(node_id id, const std::string& address, roster& next) {
  member_record& r = next.records[id];
  if (!coro::parse_peer_address(address))
    return change_refusal{
        std::format("{}: expected the address at which other members reach it, as HOST:PORT, got '{}'", r.name,
                    address.substr(0, 80))};
  if (r.unnamed() && address.size() > client::member_name_max)
    return change_refusal{
        std::format("{} is called by its address until it comes, which must be no longer than a name may be, {} bytes",
                    r.name, client::member_name_max)};
  for (const auto& [other, record] : next.records)
    if (other != id && record.address == address && raft::is_member(next.members, other))
      return change_refusal{std::format("{}: {} is at {} already", r.name, record.name, address)};
  if (r.unnamed()) r.name = address;
  if (std::exchange(r.address, address) != address) r.urls.clear();
  return std::nullopt;
}

} // namespace quorumd::node
