#include "daemon/api/etcd/services/services.hpp"
#include "rpc.pb.h"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

template <class Message>
lease_id lease_in(const Message& m) {
  return lease_id(static_cast<std::uint64_t>(m.id()));
}

/// A stream of renewals. Each is a request of its own, so the call has no part in the group.
class keep_alive_call final : public long_call {
 public:
  keep_alive_call(const call_context& context, call& c)
      : context_(context)
      , call_(c) {}

  void take_message(std::string_view message) override {
    const call_request r(context_, call_, message);
    r.parse<pb::LeaseKeepAliveRequest>([&](const auto& m) {
      ++unanswered_;
      service& s = context_.service;
      s.write(r.number(), r.slot(), s.limits({}), caller(),
              kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_in(m)});
    });
  }
  [[nodiscard]] bool intercept(const staged& s) override {
    if (s.kind == staged_kind::part) --unanswered_;
    return false;
  }
  [[nodiscard]] bool has_answered_all() const override { return unanswered_ == 0; }
  [[nodiscard]] bool holds_slot() const override { return false; }
  void fail(const grpc_status& s) override { context_.output.finish(call_.id, s); }

 private:
  /// Checks the caller's JWT again, because it may have expired since the stream began.
  const node::credentials_ref& caller() {
    node::credentials_ref& by = call_.head.by;
    if (context_.service.options().opens_members_and_renewals()) by = node::of_the_member();
    if (const node::credentials_ref before = by; before && !before->jwt.empty())
      by = context_.service.rights().caller_with(before->jwt);
    return by;
  }

  const call_context& context_;
  call& call_; ///< owns this object
  std::size_t unanswered_ = 0;
};

} // namespace

void serve_lease(const call_request& r) {
  switch (r.head().what) {
  case method::lease_grant:
    return r.parse<pb::LeaseGrantRequest>(
        [&](const auto& m) { r.write(kv::grant_lease{.id = lease_in(m), .ttl_s = m.ttl()}); });
  case method::lease_revoke:
    return r.parse<pb::LeaseRevokeRequest>([&](const auto& m) { r.write(kv::revoke_lease{lease_in(m)}); });
  case method::lease_time_to_live:
    return r.parse<pb::LeaseTimeToLiveRequest>([&](const auto& m) {
      r.try_write(kv::lease_question{.what = kv::lease_question::kind::time, .id = lease_in(m), .keys = m.keys()});
    });
  default:
    return r.try_write(kv::lease_question{.what = kv::lease_question::kind::list});
  }
}

std::shared_ptr<long_call> open_keep_alive(const call_context& context, call& c) {
  return std::make_shared<keep_alive_call>(context, c);
}

} // namespace quorumd::api::etcd
