#include "daemon/node/control/peer_switch.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

peer_event without_messages(const peer_event& e) {
  peer_event copy;
  copy.from = e.from;
  copy.what = e.what;
  copy.incarnation = e.incarnation;
  copy.boot = e.boot;
  copy.version = e.version;
  copy.members_index = e.members_index;
  copy.name = e.name;
  copy.client_address = e.client_address;
  copy.client_urls = e.client_urls;
  return copy;
}

} // namespace

void peer_switch::attach(group_id group, receiver to) {
  QUORUMD_INVARIANT(group.value() <= wire::groups_max && !groups_.contains(group), "each group has one receiver");
  for (const auto& [id, s] : streams_) {
    to(without_messages(s.up));
    if (!s.is_full) continue;
    peer_event full = without_messages(s.up);
    full.what = peer_event::kind::full;
    to(std::move(full));
  }
  groups_[group] = std::move(to);
}

void peer_switch::take(peer_event e) {
  using enum peer_event::kind;
  if (e.what == messages) return split(e);
  if (e.what == up) streams_[e.from] = {without_messages(e)};
  if (e.what == down) streams_.erase(e.from);
  if (const auto its = streams_.find(e.from); its != streams_.end() && (e.what == full || e.what == room))
    its->second.is_full = e.what == full;
  for (const auto& [group, to] : groups_) to(without_messages(e));
}

void peer_switch::split(peer_event& e) {
  const group_id first = e.messages.empty() ? wire::first_group : wire::group_of(e.messages.front());
  if (std::ranges::all_of(e.messages, [first](const auto& m) { return wire::group_of(m) == first; })) {
    if (const auto to = groups_.find(first); to != groups_.end()) to->second(std::move(e));
    return;
  }
  std::array<std::vector<wire::peer_message>, wire::groups_max + 1> parts;
  for (wire::peer_message& m : e.messages)
    if (const std::uint64_t n = wire::group_of(m).value(); n < parts.size()) parts[n].push_back(std::move(m));
  const auto hold = std::make_shared<wire::inbound_hold>(std::move(e.hold));
  for (const auto& [group, to] : groups_) {
    if (parts[group.value()].empty()) continue;
    peer_event part = without_messages(e);
    part.messages = std::move(parts[group.value()]);
    part.shared_hold = hold;
    to(std::move(part));
  }
}

} // namespace quorumd::node
