#include "daemon/node/raft/snapshots/installed_followers.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {
constexpr auto standstill_limit = std::chrono::seconds(20);
constexpr std::uint64_t doublings_max = 3;
} // namespace

void installed_followers::installed(node_id id, log_index index) {
  follower& f = followers_[id];
  f.has = index;
  f.target = core_.last_index();
  f.moved = loop_.now();
  f.sent_another = false;
}

void installed_followers::sending(node_id id) {
  const auto found = followers_.find(id);
  if (found == followers_.end() || std::exchange(found->second.sent_another, true)) return;
  ++found->second.in_vain;
}

void installed_followers::maintain() {
  if (followers_.empty()) return;
  const std::vector<raft::peer_progress> all = core_.progress();
  for (auto it = followers_.begin(); it != followers_.end();) {
    const auto p = std::find_if(all.begin(), all.end(), [id = it->first](const auto& peer) { return peer.id == id; });
    const bool gone = p == all.end() || over(it->second, *p);
    it = gone ? followers_.erase(it) : std::next(it);
  }
}

bool installed_followers::over(follower& f, const raft::peer_progress& p) const {
  const coro::time_point now = loop_.now();
  if (p.match > f.has) {
    f.has = p.match;
    f.moved = now;
  }
  if (p.match < f.has && p.recently_active) f.moved = now; // it still loads the snapshot
  // The log may begin after the newest snapshot, so the follower must be past that.
  const bool follows =
      p.state == raft::peer_progress::state::replicate && p.match >= f.target && p.match >= taker_.newest();
  return follows || (!f.sent_another && now - f.moved > standstill_limit);
}

std::optional<log_index> installed_followers::pinned(log_index floor) const {
  std::optional<log_index> lowest;
  for (const auto& [id, f] : followers_)
    if (!f.sent_another && f.has >= floor && (!lowest || f.has < *lowest)) lowest = f.has;
  return lowest;
}

std::uint64_t installed_followers::intervals() const {
  std::uint64_t most = 0;
  for (const auto& [id, f] : followers_) most = std::max(most, f.in_vain);
  return std::uint64_t{2} << std::min(most, doublings_max);
}

} // namespace quorumd::node
