#include "tests/sim/added_cluster.hpp"

#include <algorithm>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;

plan plan_beside(const plan& beside, const added_cluster::shape& s) {
  plan p{.seed = beside.seed,
         .nodes = s.nodes,
         .visit_cost = beside.visit_cost,
         .network = beside.network,
         .transport = beside.transport,
         .faults = beside.faults};
  p.first_host = s.first_host;
  p.wal.segment_bytes = 131'072;
  p.wal.reserve_bytes = 65'536;
  p.group.raft.election_ticks = std::max(p.group.raft.election_ticks, beside.group.raft.election_ticks); // as distant
  p.group.slice_cost = beside.group.slice_cost;
  p.garble_pause_most = beside.garble_pause_most == 0s ? 0h : 24h; // its frames have the same time limit
  p.fault_pause_most = s.fault_pause_most;
  p.down_most = 4s;
  return p;
}

} // namespace

added_cluster::added_cluster(cluster& beside, const shape& s, fault_script& script)
    : beside_(beside)
    , plan_(plan_beside(beside.the_plan(), s))
    , nodes_(beside.clock(), plan_, beside.counts(), &beside.network())
    , faults_(beside.clock(), nodes_, plan_, script, beside.counts()) {}

void added_cluster::start() {
  nodes_.boot_all();
  faults_.start();
}

void added_cluster::after_step() {
  nodes_.after_step();
  if (!nodes_.wrong().empty()) beside_.complain(nodes_.wrong());
}

void added_cluster::heal() {
  faults_.stop();
  nodes_.heal();
}

} // namespace quorumd::sim
