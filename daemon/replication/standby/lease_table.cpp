#include "daemon/replication/standby/lease_table.hpp"

#include "daemon/replication/mirror/lease_copy.hpp"

#include <algorithm>
#include <format>
#include <span>

namespace quorumd::standby {
namespace {

/// The time of a lease that has ended before it was asked for. Its keys are deleted by the following revisions.
constexpr std::int64_t ended_ttl_s = 60;

lease_id id_of(std::int64_t of_etcd) {
  return lease_id(static_cast<std::uint64_t>(of_etcd));
}

} // namespace

void lease_table::provide(const std::vector<kv::source_record>& records) {
  std::vector<std::int64_t> ids;
  for (const kv::source_record& r : records)
    if (const auto id = static_cast<std::int64_t>(r.lease.value()); id != 0 && !known_.contains(id)) ids.push_back(id);
  std::ranges::sort(ids);
  ids.erase(std::ranges::unique(ids).begin(), ids.end());
  copy(ids);
}

bool lease_table::reconcile(bool doubts) {
  std::optional<std::vector<std::int64_t>> wanted = of_source();
  if (!wanted) return false;
  std::ranges::sort(*wanted);
  std::vector<kv::source_lease> ended;
  for (const std::int64_t id : of_target())
    if (!std::ranges::binary_search(*wanted, id)) {
      ended.push_back({id_of(id), 0});
      known_.erase(id);
    }
  send(ended);
  if (!doubts) std::erase_if(*wanted, [this](std::int64_t id) { return known_.contains(id); });
  copy(*wanted);
  return true;
}

std::optional<std::vector<std::int64_t>> lease_table::of_source() {
  mirror::pb::LeaseLeasesResponse list;
  const mirror::grpc_status s = source_.attempt("Lease/LeaseLeases", mirror::pb::LeaseLeasesRequest(), list);
  if (mirror::is_denied(s) || s.code == mirror::grpc_code::resource_exhausted) return std::nullopt;
  source_.check(s, list.header());
  std::vector<std::int64_t> ids;
  for (const mirror::pb::LeaseStatus& l : list.leases()) ids.push_back(l.id());
  return ids;
}

std::vector<std::int64_t> lease_table::of_target() {
  std::vector<std::int64_t> ids;
  kv::lease_question page{.what = kv::lease_question::kind::list, .id = {}};
  do {
    const client::call_result answer = target_.call(kv::command(page));
    const auto* const found = std::get_if<kv::lease_answer>(&target_.body_in<kv::reply>(answer).body);
    if (found == nullptr) throw failure(std::format("{} sent an answer of the wrong kind", target_.name()));
    for (const lease_id id : found->leases) ids.push_back(static_cast<std::int64_t>(id.value()));
    page.id = found->continues_after();
  } while (page.id);
  return ids;
}

void lease_table::copy(const std::vector<std::int64_t>& ids) {
  for (std::span rest(ids); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kv::step_leases_max));
    rest = rest.subspan(some.size());
    const mirror::lease_times times = mirror::times_in(source_, {some.begin(), some.end()}, [] {});
    std::vector<kv::source_lease> changed;
    for (const std::int64_t id : some) {
      const std::int64_t ttl_s = times.contains(id) ? std::min(times.at(id), kv::lease_ttl_most_s) : ended_ttl_s;
      if (std::exchange(known_[id], ttl_s) != ttl_s) changed.push_back({id_of(id), ttl_s});
    }
    try {
      send(changed);
    } catch (const full&) { // it refuses even the leases that it has
      std::erase_if(changed, [this](const kv::source_lease& l) { return granted_ttl_s(l.id) == l.ttl_s; });
      send(changed);
    }
  }
}

std::int64_t lease_table::granted_ttl_s(lease_id id) {
  const client::call_result answer =
      target_.call(kv::command(kv::lease_question{.what = kv::lease_question::kind::time, .id = id}));
  const auto* const found = std::get_if<kv::lease_answer>(&target_.body_in<kv::reply>(answer).body);
  return found != nullptr ? found->granted_ttl_s : 0;
}

void lease_table::send(const std::vector<kv::source_lease>& leases) {
  for (std::span rest(leases); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), kv::step_leases_max));
    rest = rest.subspan(some.size());
    target_.send(kv::steps::set_leases{{some.begin(), some.end()}});
  }
}

} // namespace quorumd::standby
