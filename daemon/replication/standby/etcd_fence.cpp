#include "daemon/replication/standby/fence.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/replication/mirror/change_feed.hpp"
#include "daemon/replication/standby/etcd_members.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <string>
#include <vector>

namespace quorumd::standby {
namespace {

using alarm_request = mirror::pb::AlarmRequest;
using alarm = mirror::pb::AlarmMember;

/// CORRUPT is the fence. But in etcd 3.4 and 3.5 the first NOSPACE alarm, and the end of the last one, undo its effect.
/// Any client can cause that alarm, so the fence keeps one of its own from before its beginning until after its end.
constexpr std::array fence_alarms{mirror::pb::NOSPACE, mirror::pb::CORRUPT};
class etcd_fence final : public fence {
 public:
  etcd_fence(mirror::key_span& source, coro::network& plain, standby_client& target)
      : source_(source.cluster())
      , target_(target)
      , source_keys_(source)
      , members_(source_, plain, target) {}

  revision raise() override {
    members_.note();
    check_alarms();
    for (const mirror::pb::AlarmType type : fence_alarms) change_alarm(alarm_request::ACTIVATE, type, own_id());
    check_alarms(); // another alarm may have arrived at the same time
    return mirror::revision_of(source_keys_.revision());
  }

  bool confirm() override {
    if (std::ranges::count(alarms(), own_id(), &alarm::memberid) != std::ssize(fence_alarms)) return false;
    demand_refusal();
    return mirror::revision_of(source_keys_.revision()) == target_.current();
  }

  finding check() override { return members_.check(); }

  bool find_own() override {
    found_ = alarms();
    std::erase_if(found_, [this](const alarm& a) { return !target_.owns_fence(a.memberid()); });
    return !found_.empty();
  }

  void lift() override {
    for (const mirror::pb::AlarmType type : {fence_alarms[1], fence_alarms[0]})
      for (const alarm& a : found_)
        if (a.alarm() == type) change_alarm(alarm_request::DEACTIVATE, type, a.memberid());
  }

 private:
  /// An alarm names a member, which need not exist. Here it is the fence's id.
  [[nodiscard]] std::uint64_t own_id() { return *target_.notes().fences().rbegin(); }

  [[nodiscard]] std::vector<alarm> alarms() {
    const auto answer =
        source_.attempt_all<mirror::pb::AlarmResponse>("Maintenance/Alarm", std::vector{alarm_request()});
    if (answer[0].status.code != mirror::grpc_code::ok)
      throw refusal(std::format("{} does not list its alarms: {}", source_.name(), answer[0].status.text));
    return {answer[0].answer.alarms().begin(), answer[0].answer.alarms().end()};
  }

  /// The list of alarms does not tell their order, so this tries to delete an empty range. A full etcd would refuse a
  /// transaction for another reason.
  void demand_refusal() {
    mirror::pb::DeleteRangeRequest request;
    request.set_key("fence");
    request.set_range_end(request.key());
    mirror::pb::DeleteRangeResponse answer;
    const mirror::grpc_status s = source_.attempt_despite_alarm("KV/DeleteRange", request, answer);
    if (s.code == mirror::grpc_code::ok)
      throw refusal("the source's alarms have not stopped its deletions. Try the promotion again");
    if (s.code != mirror::grpc_code::data_loss)
      throw refusal(std::format("{} does not prove its fence: {}", source_.name(), s.text));
  }

  /// A CORRUPT alarm without its NOSPACE alarm has arrived after its abort. The next NOSPACE alarm then disables the
  /// fence, except at members that restart. So a refusal by one member proves nothing.
  void check_alarms() {
    const std::vector<alarm> all = alarms();
    for (const alarm& a : all) {
      if (a.alarm() != mirror::pb::CORRUPT) continue;
      if (!target_.owns_fence(a.memberid()))
        throw refusal(
            std::format("the source has a CORRUPT alarm for {}. Either that member is corrupt, or another standby has "
                        "fenced the source. If that standby is lost, 'etcdctl alarm disarm' lifts its fence",
                        hex64(a.memberid())));
      if (std::ranges::count(all, a.memberid(), &alarm::memberid) != std::ssize(fence_alarms))
        throw refusal("an alarm of an earlier promotion came late, which disables the fence. Try the promotion again");
    }
  }

  void change_alarm(alarm_request::AlarmAction action, mirror::pb::AlarmType type, std::uint64_t id) {
    alarm_request request;
    request.set_action(action);
    request.set_memberid(id);
    request.set_alarm(type);
    mirror::pb::AlarmResponse answer;
    if (const mirror::grpc_status s = source_.attempt("Maintenance/Alarm", request, answer);
        s.code != mirror::grpc_code::ok)
      throw refusal(std::format("{} does not change its alarm: {}. A promotion needs the role root there",
                                source_.name(), s.text));
  }

  mirror::remote& source_;
  standby_client& target_;
  mirror::key_span& source_keys_;
  etcd_members members_;
  std::vector<alarm> found_;
};

} // namespace

std::unique_ptr<fence> make_etcd_fence(mirror::key_span& source, coro::network& plain, standby_client& target) {
  return std::make_unique<etcd_fence>(source, plain, target);
}

} // namespace quorumd::standby
