#include "daemon/node/common/measuring/group_metrics.hpp"

#include <algorithm>
#include <initializer_list>

namespace quorumd::node {
namespace {

template <class Stages>
void merge_stages(Stages& to, const Stages& from, std::initializer_list<metrics::histogram Stages::*> each) {
  for (const auto stage : each) (to.*stage).merge(from.*stage);
}

} // namespace

void group_metrics::add(const group_metrics& other) {
  using p = put_stages;
  using r = read_stages;
  using g = group_metrics;
  merge_stages(put, other.put,
               {&p::inbox, &p::propose, &p::encode, &p::sync, &p::commit, &p::apply, &p::answer, &p::whole, &p::forward,
                &p::batch});
  merge_stages(read, other.read, {&r::inbox, &r::round, &r::apply, &r::whole, &r::batch, &r::lease});
  merge_stages(*this, other, {&g::turn, &g::hold, &g::apply_slice, &g::apply_batch, &g::snapshot_slice});
  for (const peer_stages& its : other.peers) {
    const auto own = std::ranges::lower_bound(peers, its.id, {}, &peer_stages::id);
    if (own != peers.end() && own->id == its.id)
      merge_stages(*own, its, {&peer_stages::acknowledged, &peer_stages::wire, &peer_stages::sync});
    else
      peers.insert(own, its);
  }
  snapshots_sent.file_bytes += other.snapshots_sent.file_bytes;
  snapshots_sent.known_bytes += other.snapshots_sent.known_bytes;
  slow_applies += other.slow_applies;
  late_heartbeats += other.late_heartbeats;
  writes_failed += other.writes_failed;
}

void queue_depths::add(const queue_depths& other) {
  proposed += other.proposed;
  forwarded += other.forwarded;
  waiting += other.waiting;
  reads += other.reads;
  reserved_bytes += other.reserved_bytes;
}

} // namespace quorumd::node
