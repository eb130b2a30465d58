#include "daemon/replication/standby/fence.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/replication/mirror/change_feed.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <set>
#include <string>
#include <vector>

namespace quorumd::standby {
namespace {

using namespace std::chrono_literals;
using alarm_request = mirror::pb::AlarmRequest;

/// An alarm names a member, which need not exist. Here the low bits are the attempt, and the others the standby's id.
constexpr std::uint64_t attempt_mask = 0xffff;
constexpr std::size_t addresses_bytes_max = 2048;

/// Reads `HOST:PORT` with or without a scheme. Nothing for anything else, such as a Unix socket.
std::optional<coro::endpoint> endpoint_in(std::string_view url) {
  if (const std::size_t scheme = url.find("://"); scheme != std::string_view::npos) {
    if (!url.starts_with("http")) return std::nullopt;
    url.remove_prefix(scheme + 3);
  }
  const std::size_t colon = url.rfind(':');
  coro::endpoint e;
  if (colon == std::string_view::npos ||
      std::from_chars(url.data() + colon + 1, url.data() + url.size(), e.port).ec != std::errc())
    return std::nullopt;
  url = url.substr(0, colon);
  e.host = url.starts_with('[') ? url.substr(1, url.size() - 2) : url;
  return e;
}

class etcd_fence final : public fence {
 public:
  etcd_fence(mirror::remote& source, standby_client& target)
      : source_(source)
      , target_(target)
      , source_keys_(source.settings()) {}

  revision raise() override {
    if (target_.notes().attempt() > attempt_mask) throw refusal("this standby has used all its attempts");
    note_members();
    refuse_others();
    change_alarm(alarm_request::ACTIVATE, own_id());
    refuse_others(); // another standby may have raised its alarm at the same time
    return mirror::revision_of(source_keys_.revision());
  }

  bool confirm() override {
    return std::ranges::count(alarms(), own_id()) != 0 &&
           mirror::revision_of(source_keys_.revision()) == target_.current();
  }

  service check() override {
    service all = service::ended;
    for (const std::string& address : target_.notes().members())
      if (const auto e = endpoint_in(address)) all = std::max(all, probe(*e));
    return all;
  }

  void find_own() override {
    found_ = alarms();
    std::erase_if(found_, [this](std::uint64_t id) { return !is_own(id); });
  }

  void lift() override {
    for (const std::uint64_t id : found_) change_alarm(alarm_request::DEACTIVATE, id);
  }

 private:
  [[nodiscard]] std::uint64_t own_id() {
    return (target_.notes().standby() & ~attempt_mask) | target_.notes().attempt();
  }
  [[nodiscard]] bool is_own(std::uint64_t id) {
    return (id | attempt_mask) == (own_id() | attempt_mask) && id <= own_id();
  }

  [[nodiscard]] std::vector<std::uint64_t> alarms() {
    const auto answer =
        source_.attempt_all<mirror::pb::AlarmResponse>("Maintenance/Alarm", std::vector{alarm_request()});
    if (answer[0].status.code != mirror::grpc_code::ok)
      throw refusal(source_.name() + " does not list its alarms: " + answer[0].status.text);
    std::vector<std::uint64_t> ids;
    for (const mirror::pb::AlarmMember& a : answer[0].answer.alarms())
      if (a.alarm() == mirror::pb::CORRUPT) ids.push_back(a.memberid());
    return ids;
  }

  void refuse_others() {
    for (const std::uint64_t id : alarms())
      if (!is_own(id))
        throw refusal("the source has a CORRUPT alarm for " + hex64(id) +
                      ". Either that member is corrupt, or another standby has fenced the source");
  }

  void change_alarm(alarm_request::AlarmAction action, std::uint64_t id) {
    alarm_request request;
    request.set_action(action);
    request.set_memberid(id);
    request.set_alarm(mirror::pb::CORRUPT);
    mirror::pb::AlarmResponse answer;
    if (const mirror::grpc_status s = source_.attempt("Maintenance/Alarm", request, answer);
        s.code != mirror::grpc_code::ok)
      throw refusal(source_.name() + " does not change its alarm: " + s.text +
                    ". A promotion needs the role root there");
  }

  /// The endpoints may name only some members, or a balancer.
  void note_members() {
    std::set<std::string> all;
    for (const coro::endpoint& e : source_.settings().endpoints) all.insert(coro::to_string(e));
    const auto list =
        source_.call<mirror::pb::MemberListResponse>("Cluster/MemberList", mirror::pb::MemberListRequest());
    for (const mirror::pb::Member& m : list.members())
      for (const std::string& url : m.clienturls())
        if (const auto e = endpoint_in(url)) all.insert(coro::to_string(*e));
    std::size_t bytes = 0;
    for (const std::string& address : all) bytes += address.size();
    if (bytes > addresses_bytes_max) throw refusal("the source has too many addresses");
    *target_.notes().mutable_members() = {all.begin(), all.end()};
  }

  /// A member without a quorum still serves reads, and a frozen one will again. So only an address that takes no
  /// connection, closes it, or belongs to quorumd counts as stopped.
  [[nodiscard]] service probe(const coro::endpoint& at) {
    mirror::side one = source_.settings();
    one.endpoints = {at};
    one.timeout = 1s;
    mirror::grpc_line line(one, at);
    if (!line.is_connected()) return service::ended;
    const auto reply = line.exchange("/etcdserverpb.Maintenance/Status", {mirror::framed({})}, {}, one.timeout).front();
    if (!reply) return service::continues;
    if (line.is_broken()) return service::ended;
    one.timeout = 200ms;
    mirror::remote member(one);
    try {
      const auto status = mirror::status_of(member, {});
      if (!status) return service::continues;
      if (status->has_quorumd_history() || status->header().cluster_id() != target_.notes().cluster())
        return service::ended;
      return mirror::revision_of(status->header().revision()) > target_.current() ? service::unfenced
                                                                                  : service::continues;
    } catch (const failure&) {
      return service::continues;
    }
  }

  mirror::remote& source_;
  standby_client& target_;
  mirror::key_span source_keys_;
  std::vector<std::uint64_t> found_;
};

} // namespace

std::unique_ptr<fence> make_etcd_fence(mirror::remote& source, standby_client& target) {
  return std::make_unique<etcd_fence>(source, target);
}

} // namespace quorumd::standby
