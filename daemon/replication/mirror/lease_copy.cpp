#include "daemon/replication/mirror/lease_copy.hpp"

#include <algorithm>
#include <format>
#include <iterator>
#include <ranges>

namespace quorumd::mirror {
namespace {

constexpr std::size_t calls_at_once = 500;

/// quorumd bounds the list of leases, and the keys of one.
bool is_too_long(const grpc_status& s) {
  return s.code == grpc_code::resource_exhausted;
}

/// Sends the request once for each id.
template <class Answer, class Request>
std::vector<outcome<Answer>> ask_each(remote& cluster, const char* method, const std::vector<std::int64_t>& ids,
                                      const Request& request, const std::function<void()>& pulse) {
  std::vector<outcome<Answer>> all;
  while (all.size() != ids.size()) {
    std::vector<Request> requests(std::min(calls_at_once, ids.size() - all.size()), request);
    for (std::size_t n = 0; n != requests.size(); ++n) requests[n].set_id(ids[all.size() + n]);
    auto some = cluster.attempt_all<Answer>(method, requests);
    std::move(some.begin(), some.end(), std::back_inserter(all));
    pulse();
  }
  return all;
}

} // namespace

std::vector<std::int64_t> ids_of(const lease_times& leases) {
  return leases | std::views::keys | std::ranges::to<std::vector>();
}

lease_copy::descriptions lease_copy::describe(remote& cluster, const std::vector<std::int64_t>& ids) {
  pb::LeaseTimeToLiveRequest request;
  request.set_keys(true); // needs the right to read all of them
  return ask_each<pb::LeaseTimeToLiveResponse>(cluster, "Lease/LeaseTimeToLive", ids, request, pulse_);
}

lease_times times_in(remote& cluster, const std::vector<std::int64_t>& ids, const std::function<void()>& pulse) {
  const auto answers =
      ask_each<pb::LeaseTimeToLiveResponse>(cluster, "Lease/LeaseTimeToLive", ids, pb::LeaseTimeToLiveRequest(), pulse);
  lease_times times;
  for (std::size_t n = 0; const auto& [status, lease] : answers) {
    cluster.check(status, lease.header());
    if (lease.grantedttl() > 0) times.emplace(ids[n], lease.grantedttl());
    ++n;
  }
  return times;
}

std::vector<std::int64_t> lease_copy::listed() {
  if (!source_.prefix().empty() || !can_list_) return {};
  pb::LeaseLeasesResponse list;
  const grpc_status s = source_.cluster().attempt("Lease/LeaseLeases", pb::LeaseLeasesRequest(), list);
  if (is_denied(s) || is_too_long(s)) {
    from_.tell(std::format("the source does not list its leases ({}), so leases without keys are not copied", s.text));
    can_list_ = false;
    return {};
  }
  source_.cluster().check(s, list.header());
  std::vector<std::int64_t> ids;
  for (const pb::LeaseStatus& l : list.leases()) ids.push_back(l.id());
  return ids;
}

lease_times lease_copy::needed(const std::set<std::int64_t>& of_keys, const lease_times& known) {
  std::set<std::int64_t> ids = of_keys;
  for (const std::int64_t id : listed()) ids.insert(id);
  lease_times times;
  std::vector<std::int64_t> unknown;
  for (const std::int64_t id : ids) {
    if (const auto at = known.find(id); at != known.end())
      times.insert(*at);
    else
      unknown.push_back(id);
  }
  times.merge(times_in(source_.cluster(), unknown, pulse_));
  return times;
}

/// Whether this mirror is the way back from a switch with leases.
bool lease_copy::came_from_target() {
  pb::RangeRequest r;
  r.set_key(std::string(marks_prefix) + source_.prefix());
  pb::RangeResponse answer;
  const grpc_status s = source_.cluster().attempt("KV/Range", r, answer);
  if (is_denied(s)) return false;
  source_.cluster().check(s, answer.header());
  const auto m = answer.kvs().empty() ? std::nullopt : mark::parse(answer.kvs(0).value());
  return m && m->shares_leases && m->source == target_.identity();
}

/// The target raises shorter times to this one. etcd derives it from its election timeout, and tells it only in a
/// grant.
std::int64_t lease_copy::least_time_there() {
  if (least_time_there_ != 0) return least_time_there_;
  pb::LeaseGrantRequest shortest;
  shortest.set_ttl(1);
  const auto probe = target_.cluster().call<pb::LeaseGrantResponse>("Lease/LeaseGrant", shortest);
  pb::LeaseRevokeRequest end;
  end.set_id(probe.id());
  pb::LeaseRevokeResponse ended;
  (void)target_.cluster().attempt("Lease/LeaseRevoke", end, ended); // otherwise it expires
  return least_time_there_ = probe.ttl();
}

void lease_copy::refuse(std::int64_t id, const std::string& why) {
  throw failure(std::format("the source's lease {:x} cannot move, because the target has another lease with this id: "
                            "{}. End one of the two leases, and run the mirror again",
                            static_cast<std::uint64_t>(id), why));
}

void lease_copy::refuse_strangers(const lease_times& leases, bool is_shared) {
  const lease_times there = times_in(target_.cluster(), ids_of(leases), pulse_);
  if (there.empty()) return;
  for (const auto& [id, ttl_s] : there)
    if (ttl_s != leases.at(id) && (ttl_s < leases.at(id) || ttl_s != least_time_there()))
      refuse(id, std::format("it lasts {} s instead of {} s", ttl_s, leases.at(id)));

  is_shared = is_shared || came_from_target();
  const std::vector<std::int64_t> ids = ids_of(there);
  const descriptions in_target = describe(target_.cluster(), ids);
  const descriptions in_source = describe(source_.cluster(), ids);
  for (std::size_t n = 0; n != ids.size(); ++n) {
    const auto& [status, lease] = in_target[n];
    if (is_denied(status)) refuse(ids[n], "it has keys that this user may not read");
    if (is_too_long(status) && is_shared) continue;
    target_.cluster().check(status, lease.header());
    // The mirror of another prefix may have brought the lease. It then has the same keys in the source.
    const auto& source_keys = in_source[n].answer.keys();
    const std::set<std::string_view> own(source_keys.begin(), source_keys.end());
    bool is_same = is_shared || lease.grantedttl() <= 0 || (in_source[n].status.code == grpc_code::ok && own.empty());
    for (const std::string& key : lease.keys()) {
      if (!target_.has(key) && !own.contains(key)) refuse(ids[n], std::format("it has the key {}", key));
      is_same = true;
    }
    if (!is_same) refuse(ids[n], "no mirror granted it");
  }
}

void lease_copy::grant(const lease_times& leases, lease_renewer& renewer) {
  lease_times existing;
  for (auto next = leases.begin(); next != leases.end(); pulse_()) {
    std::vector<pb::LeaseGrantRequest> requests;
    for (; next != leases.end() && requests.size() != calls_at_once; ++next) {
      requests.emplace_back().set_id(next->first);
      requests.back().set_ttl(next->second);
    }
    const auto outcomes = target_.cluster().attempt_all<pb::LeaseGrantResponse>("Lease/LeaseGrant", requests);
    for (std::size_t n = 0; n != requests.size(); ++n) {
      const bool is_new = !mentions(outcomes[n].status, "already exists");
      if (is_new) {
        target_.cluster().check(outcomes[n].status, outcomes[n].answer.header());
        granted_.insert(requests[n].id());
      } else {
        existing.emplace(requests[n].id(), requests[n].ttl());
      }
      renewer.add(requests[n].id(), requests[n].ttl(), is_new);
    }
  }
  refuse_strangers(existing, true); // a client of the target may have taken an id meanwhile
}

void lease_copy::revoke_all_but(const lease_times& leases) {
  std::vector<std::int64_t> ended;
  std::copy_if(granted_.begin(), granted_.end(), std::back_inserter(ended),
               [&](std::int64_t id) { return !leases.contains(id); });
  // If the target refuses, the lease expires there.
  (void)ask_each<pb::LeaseRevokeResponse>(target_.cluster(), "Lease/LeaseRevoke", ended, pb::LeaseRevokeRequest(),
                                          pulse_);
  for (const std::int64_t id : ended) granted_.erase(id);
}

} // namespace quorumd::mirror
