#include "daemon/node/hotstuff/peer_lanes.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

constexpr auto serving_time = std::chrono::milliseconds(1);
/// The simulator's clock stands still meanwhile.
constexpr std::size_t served_max = 1024;
/// More than the check of a certificate of 16 members takes.
constexpr auto costly = std::chrono::milliseconds(3);

} // namespace

void peer_lanes::lane::reset(bool is_up) {
  up = is_up;
  events.clear();
  next = 0;
}

void peer_lanes::take(peer_event& e) {
  lane& l = lanes_[e.from];
  if (e.what == peer_event::kind::up || e.what == peer_event::kind::down) l.reset(e.what == peer_event::kind::up);
  if (e.what == peer_event::kind::messages && l.up && !e.messages.empty()) l.events.push_back(std::move(e));
}

void peer_lanes::serve(handler& h, node_id leader) {
  coro::time_point now = loop_.now();
  const coro::time_point until = now + serving_time;
  auto at = lanes_.upper_bound(last_);
  for (std::size_t idle = 0, served = 0; idle < lanes_.size() && served < served_max && now < until && h.has_room();
       ++at) {
    if (at == lanes_.end()) at = lanes_.begin();
    lane& l = at->second;
    ++idle;
    if (l.events.empty() || now < l.rests_until) continue;
    idle = 0;
    ++served;
    last_ = at->first;
    wire::peer_message m = std::move(l.events.front().messages[l.next++]);
    if (l.next == l.events.front().messages.size()) {
      l.events.pop_front();
      l.next = 0;
    }
    h.handle(at->first, m);
    const coro::duration took = loop_.now() - now;
    now += took;
    if (took > costly && at->first != leader) l.rests_until = now + took;
  }
}

coro::time_point peer_lanes::due() const {
  coro::time_point first = coro::time_point::max();
  for (const auto& [id, l] : lanes_)
    if (!l.events.empty()) first = std::min(first, l.rests_until);
  return first;
}

std::size_t peer_lanes::send(std::span<const node_id> to, std::span<const std::byte> message,
                             wire::traffic priority) const {
  const chunk_ref chunk = chunk_ref::allocate(message.size());
  std::ranges::copy(message, chunk.data());
  std::vector<wire::peer_outgoing> all;
  for (const node_id id : to)
    if (priority == wire::traffic::control || transport_.room(id) != 0)
      all.push_back({id, wire::hotstuff_message{{chunk, {chunk.data(), message.size()}}, priority}});
  const std::size_t count = all.size();
  transport_.send(all);
  return count;
}

void peer_lanes::refuse(node_id id, const std::string& why) {
  lane& l = lanes_[id];
  if (!l.up) return;
  l.reset(false);
  ++l.refused;
  streams_.refuse(id, std::format("it has sent what no correct member sends: {}", why));
}

std::vector<node_id> peer_lanes::connected() const {
  std::vector<node_id> all;
  for (const auto& [id, l] : lanes_)
    if (l.up) all.push_back(id);
  return all;
}

bool peer_lanes::is_connected(node_id id) const {
  const auto found = lanes_.find(id);
  return found != lanes_.end() && found->second.up;
}

std::uint64_t peer_lanes::refused(node_id id) const {
  const auto found = lanes_.find(id);
  return found == lanes_.end() ? 0 : found->second.refused;
}

} // namespace quorumd::node
