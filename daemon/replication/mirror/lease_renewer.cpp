#include "daemon/replication/mirror/lease_renewer.hpp"

#include <algorithm>
#include <vector>

namespace quorumd::mirror {

using namespace std::chrono_literals;

bool renew(remote& cluster, std::span<const std::int64_t> ids) {
  // etcd answers the renewals of one call one after the other.
  constexpr std::size_t renewals_a_call = 32;
  constexpr std::size_t renewals_at_once = 128 * renewals_a_call;
  bool all_live = true;
  for (std::size_t first = 0; first < ids.size(); first += renewals_at_once) {
    const auto some = ids.subspan(first, std::min(renewals_at_once, ids.size() - first));
    std::vector<std::string> bodies((some.size() + renewals_a_call - 1) / renewals_a_call);
    for (std::size_t n = 0; n != some.size(); ++n) {
      pb::LeaseKeepAliveRequest request;
      request.set_id(some[n]);
      bodies[n / renewals_a_call] += framed(request.SerializeAsString());
    }
    std::size_t live = 0;
    for (const grpc_reply& reply : cluster.attempt_bodies("Lease/LeaseKeepAlive", bodies)) {
      if (reply.status.code != grpc_code::ok) cluster.check(reply.status, {});
      for (const std::string& message : reply.messages) {
        pb::LeaseKeepAliveResponse answer;
        if (answer.ParseFromString(message) && answer.ttl() > 0) ++live;
      }
    }
    all_live &= live == some.size();
  }
  return all_live;
}

lease_renewer::lease_renewer(const side& s)
    : cluster_(s)
    , thread_([this](const std::stop_token& stop) { run(stop); }) {}

void lease_renewer::add(std::int64_t id, std::int64_t ttl_s, bool is_new) {
  const std::chrono::seconds ttl(std::clamp<std::int64_t>(ttl_s, 1, 3600));
  const std::lock_guard lock(mutex_);
  client::lease_life& life = leases_.try_emplace(id, lease_id(static_cast<std::uint64_t>(id))).first->second;
  life.confirm(client::uptime() - (is_new ? 0s : ttl), ttl);
}

void lease_renewer::run(const std::stop_token& stop) {
  constexpr auto tick = 100ms;
  std::unique_lock lock(mutex_);
  while (!stopped_.wait_for(lock, stop, tick, [&] { return stop.stop_requested(); })) {
    std::vector<std::int64_t> due;
    for (auto& [id, life] : leases_) {
      if (life.due_in() > tick) continue;
      life.confirm(client::uptime(), std::chrono::floor<std::chrono::seconds>(life.ttl())); // renew() retries by itself
      due.push_back(id);
    }
    lock.unlock();
    try {
      (void)renew(cluster_, due);
    } catch (const failure&) { // the switch renews all leases itself before it ends, and reports the cause
    }
    lock.lock();
  }
}

} // namespace quorumd::mirror
