#include "daemon/node/raft/snapshots/snapshot_delegation.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {
constexpr auto silence_limit = std::chrono::seconds(20);
constexpr std::uint64_t near_entries = 10'000; // a follower that keeps up lags by fewer entries
} // namespace

bool snapshot_delegation::is_connected(node_id id) const {
  const auto p = peers_.find(id);
  return p != peers_.end() && p->second.up && !p->second.refused;
}

/// The follower with the longest log, because its snapshot is probably the newest; 0: none.
node_id snapshot_delegation::choose(node_id to) const {
  if (own_.is_witness(to) || !is_connected(to)) return {};
  node_id best;
  log_index most;
  for (const raft::peer_progress& p : core_.progress()) {
    if (p.id == to || own_.is_witness(p.id) || !is_connected(p.id)) continue;
    if (!p.recently_active || p.state != raft::peer_progress::state::replicate) continue;
    if (p.match + near_entries < core_.last_index() || p.match <= most) continue;
    best = p.id;
    most = p.match;
  }
  return best;
}

void snapshot_delegation::start(node_id to, quorumd::term term) {
  if (orders_.contains(to)) return;                                  // when it ends, the core asks again if necessary
  if (own_.backs_off(to)) return core_.snapshot_sent(to, false, {}); // it asks again with a heartbeat
  const node_id by = transfer_options_.delegate ? choose(to) : node_id();
  const auto failed = disappointed_.find(to);
  const bool again = failed != disappointed_.end() && failed->second == by;
  disappointed_.erase(to);
  if (!by || again) return own_.start(to, term);
  const order o{.number = next_number_++, .by = by, .pinned = core_.first_index().prev(), .heard = turn_.loop.now()};
  orders_.emplace(to, o);
  installed_.sending(to);
  turn_.observer.snapshot_ordered(by, to, o.pinned);
  transport_.send(by, wire::snapshot_order{
                          .group = core_.group(), .term = term, .number = o.number, .to = to, .at_least = o.pinned});
}

void snapshot_delegation::take(node_id from, const wire::snapshot_report& report) {
  const auto found = std::find_if(orders_.begin(), orders_.end(), [&](const auto& o) {
    return o.second.by == from && o.second.number == report.number;
  });
  if (found == orders_.end()) return;
  switch (report.status) {
  case wire::report_status::under_way:
    found->second.heard = turn_.loop.now();
    return;
  case wire::report_status::done:
    return end(found->first, {});
  case wire::report_status::failed:
    return end(found->first, report.text.empty() ? "it did not succeed" : report.text);
  }
}

void snapshot_delegation::end(node_id to, const std::string& why) {
  const order o = orders_.at(to);
  orders_.erase(to);
  if (why.empty())
    installed_.installed(to, o.pinned); // or a later index, which the follower will tell
  else
    disappointed_[to] = o.by;
  turn_.observer.snapshot_order_ended(o.by, to, why);
  core_.snapshot_sent(to, why.empty(), {});
  turn_.wake.set();
}

void snapshot_delegation::peer_lost(node_id peer) {
  for (auto it = orders_.begin(); it != orders_.end();) {
    const auto [to, o] = *it++;
    if (o.by == peer) end(to, "the stream to it broke");
  }
}

void snapshot_delegation::stop_all() {
  for (const auto& [to, o] : std::exchange(orders_, {}))
    turn_.observer.snapshot_order_ended(o.by, to, "this node no longer leads");
}

void snapshot_delegation::maintain() {
  const coro::time_point now = turn_.loop.now();
  for (auto it = orders_.begin(); it != orders_.end();) {
    const auto [to, o] = *it++;
    if (now - o.heard > silence_limit) end(to, "it says nothing");
  }
}

std::optional<log_index> snapshot_delegation::pinned(log_index floor) const {
  std::optional<log_index> lowest;
  for (const auto& [to, o] : orders_)
    if (o.pinned >= floor && (!lowest || o.pinned < *lowest)) lowest = o.pinned;
  return lowest;
}

} // namespace quorumd::node
