#include "tests/sim/usage/other_settings.hpp"

#include "daemon/kv/quota.hpp"

#include "consensus/types/capacity.hpp"
#include "rpc.pb.h"
#include "tests/sim/values.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace quorumd::sim {

using namespace std::chrono_literals;
namespace pb = etcdserverpb;

namespace {
constexpr std::uint64_t spare_memory_bytes = kv::history_bytes_least * 3 / 2;
constexpr std::uint64_t ballast_bytes = 65'536;
} // namespace

void other_settings::begin() {
  const plan& p = cluster_.the_plan();
  if (random_.fork(0).coin() && std::ranges::count(cluster_.with_data(), member_) != 0) {
    // Only the charter bounds the history of HotStuff.
    node::node& n = cluster_.the_node(member_);
    const kv::store& s = n.the_keyspace().store();
    const std::uint64_t yielding =
        p.charter ? 0
                  : kv::less_saved(s.history_bytes(),
                                   replicas_of(n).front().group.queues().memory().counted(s.savings()).history_bytes);
    memory_bytes_ = 3 * (stored_bytes() - yielding + spare_memory_bytes);
  }
  cluster_.add_listener(*this);
  const std::uint64_t start = cluster_.starts(member_);
  cluster_.stop(member_, 1s, 10ms);
  const auto is_back = [&] { return cluster_.starts(member_) != start && cluster_.up(member_) && cluster_.leader(); };
  if (!host_.until(is_back, 60s + p.view_changes_most()))
    return host_.complain(name_of(member_), "no leader follows its start with other settings");
  if (memory_bytes_ != 0) fill_memory();
}

void other_settings::starting(node_id id, process& p) {
  if (id == member_) p.extend(*this);
}

void other_settings::configure(node::node_options& o) {
  prng p = random_.fork(1);
  o.memory_bytes = memory_bytes_;
  node::group_options& g = o.group;
  g.raft.election_ticks = std::max(g.raft.lease_ticks, g.raft.election_ticks * p.pick(std::array{3U, 4U, 8U}) / 4);
  g.raft.heartbeat_ticks = std::max(2U, g.raft.heartbeat_ticks - p.pick(std::array{0U, 1U}));
  g.raft.append_bytes_max = p.pick(std::array<std::size_t, 2>{1024, 262'144});
  g.raft.cache_bytes_max = p.pick(std::array<std::size_t, 2>{0, 1U << 20U});
  g.snapshots.every_entries = p.between(g.snapshots.every_entries / 2, 4 * g.snapshots.every_entries);
  g.snapshots.trailing_entries = p.below(100);
  g.groups = p.between(1, 4);
  // The stored settings stay in force.
  g.initial.keep_revisions = p.between(1, 100);
}

void other_settings::configure(api::client_port::options& o) {
  prng p = random_.fork(2);
  o.session.inflight_max = p.pick(std::array<std::size_t, 2>{4, 4096});
  o.session.queue_bytes_max = p.pick(std::array<std::size_t, 2>{1U << 20U, 1U << 26U});
}

std::uint64_t other_settings::stored_bytes() const {
  node::node& n = cluster_.the_node(member_);
  if (cluster_.the_plan().charter) return n.the_keyspace().store().stored_bytes();
  std::uint64_t sum = 0;
  for (const replica& r : replicas_of(n)) sum += r.group.queues().memory_bytes();
  return sum;
}

void other_settings::fill_memory() {
  const std::uint64_t capacity = capacity_of(memory_bytes_);
  const auto fits = [&] { return cluster_.up(member_) && stored_bytes() <= capacity + 4 * ballast_bytes; };
  const std::uint64_t last = cluster_.changes().history().last();
  const auto has_shrunk = [&] {
    return fits() && cluster_.the_node(member_).the_keyspace().store().current().value() > last;
  };
  if (!host_.until(has_shrunk, 60s))
    return host_.complain(name_of(member_), "history does not yield to its memory limit");
  host_.spawn([this] { return overfill(); });
  if (!host_.until([&] { return is_overfilled_ || !fits(); }, 5min))
    return host_.complain(name_of(member_), "writes do not end within its memory limit");
  if (!fits()) host_.complain(name_of(member_), "its stores outgrow their " + std::to_string(capacity) + " bytes");
  // The deleted ballast stays in HotStuff's history, so the member is right to stop a link until it gets more memory.
  if (cluster_.the_plan().charter && cluster_.the_plan().links && cluster_.up(member_)) {
    memory_bytes_ *= 4;
    cluster_.the_node(member_).set_memory_limit(memory_bytes_);
  }
}

coro::task<void> other_settings::overfill() {
  prng p = random_.fork(3);
  // A member of HotStuff refuses only its own clients.
  const node_id at = cluster_.the_plan().charter ? member_ : p.pick(cluster_.with_data());
  channel by(host_, channel::to_default(cluster_, at));
  const bool rewrites = p.coin();
  pb::PutRequest put;

  pb::PutResponse written;
  for (std::uint64_t n = 0; n != spare_memory_bytes / ballast_bytes * 3 / 2; ++n) {
    put.set_key("ballast/" + std::to_string(rewrites ? 0 : n));
    put.clear_value();
    (cluster_.the_plan().load.similar_values ? pad_similarly : pad_randomly)(*put.mutable_value(), ballast_bytes,
                                                                             p.fork(n));
    co_await by.call(etcd_method::put, put, written);
  }
  pb::DeleteRangeRequest all;
  all.set_key("ballast/");
  all.set_range_end("ballast0");
  pb::DeleteRangeResponse deleted;
  while (!is_overfilled_) {
    co_await host_.loop().timers().sleep_for(100ms);
    is_overfilled_ = co_await by.call(etcd_method::delete_range, all, deleted);
  }
}

} // namespace quorumd::sim
