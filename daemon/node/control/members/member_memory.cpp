#include "daemon/node/control/members/member_memory.hpp"

#include "consensus/raft/quorum.hpp"

#include <string>

namespace quorumd::node {
namespace {
/// The last id of the first group, which no collection of the status reaches.
constexpr std::uint64_t memory_question = INT64_MAX;
} // namespace

void member_memory::announce(node_id to) {
  seams_.transport.send(
      to, wire::status_answer{.id = memory_question, .row = client::encode_status(seams_.source.own_row())});
}

void member_memory::stream_began(node_id peer) {
  if (seams_.budget.heap().limit() != 0) announce(peer);
  if (limits_.contains(peer)) // it may have started again without a limit
    seams_.transport.send(peer, wire::status_query{.id = memory_question, .group = wire::first_group});
}

void member_memory::heard(coro::time_point now, node_id from, const client::status_row& its) {
  if (its.memory_bytes == 0)
    limits_.erase(from);
  else
    limits_[from] = {its.memory_bytes, now, its.memory_short};
}

void member_memory::maintain(coro::time_point now, const roster& members) {
  for (auto& [id, its] : limits_)
    if (seams_.transport.connected(id)) its.seen = now;
  std::erase_if(limits_, [&](const auto& one) { return now - one.second.seen > absence_max; });
  const std::uint64_t own = seams_.budget.heap().limit();
  const std::pair state(own, seams_.budget.heap().is_short());
  const bool has_changed = std::exchange(announced_, state) != state;
  std::uint64_t least = 0;
  std::string smallest;
  std::string short_one;
  for (const auto& [id, m] : members.records) {
    if (has_changed && id != seams_.self && seams_.transport.connected(id)) announce(id);
    // A learner that is too small must not stop the cluster that it joins.
    if (m.witness || !raft::is_voter(members.members, id)) continue;
    const auto known = limits_.find(id);
    if (known != limits_.end() && known->second.is_short && seams_.transport.connected(id)) short_one = m.name;
    const std::uint64_t bytes = id == seams_.self ? own : known != limits_.end() ? known->second.bytes : 0;
    if (bytes == 0 || (least != 0 && bytes >= least)) continue;
    least = bytes;
    smallest = m.name;
  }
  seams_.budget.fit_to(smallest, least);
  seams_.budget.set_short_peer(short_one, now);
}

} // namespace quorumd::node
