#include "daemon/api/etcd/calls/multi_step_call.hpp"

#include <google/protobuf/message_lite.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::api::etcd {
namespace {

coro::time_point deadline_of(const call_request& r) {
  constexpr std::chrono::milliseconds for_ever = std::chrono::hours(24 * 365); // longer than any call lasts
  const std::chrono::milliseconds timeout = r.head().timeout;
  return timeout.count() > 0 ? r.the_service().loop().now() + std::min(timeout, for_ever) : coro::time_point::max();
}

} // namespace

multi_step_call::multi_step_call(const call_request& r)
    : steps_(r)
    , deadline_(deadline_of(r)) {}

/// The coroutine gets its own copy of the message, because the read's messages are dropped long before it ends.
void multi_step_call::start(const call_request& r, std::shared_ptr<multi_step_call> self) {
  auto ticket = r.the_service().admission().admit_local_long_call(r.number(), bytes_of(r.message().size()));
  if (!ticket) return;
  r.continue_as(self);
  r.context().output.transport().run(run(std::move(self), std::string(r.message()), std::move(ticket)));
}

coro::task<void> multi_step_call::run(std::shared_ptr<multi_step_call> self, std::string message,
                                      std::shared_ptr<admission_control::ticket> ticket) {
  const auto held = std::move(ticket); // a parameter would live until the task is joined
  auto serving = self->serve(std::move(message));
  co_await std::move(serving);
  self->steps_.send_failure();
}

bool multi_step_call::intercept(const staged& s) {
  if (s.kind == staged_kind::end || s.kind == staged_kind::too_large)
    refused(s.status());
  else if (s.kind == staged_kind::part)
    take_watch_response(s);
  else
    steps_.take_answer(s.text());
  return true;
}

void multi_step_call::tick(coro::time_point now) {
  if (now >= deadline_) return steps_.fail({grpc_code::deadline_exceeded, "context deadline exceeded"});
  steps_.wake();
}

bool multi_step_call::parse(const std::string& message, google::protobuf::MessageLite& into) {
  if (into.ParseFromString(message)) return true;
  steps_.fail(invalid_message());
  return false;
}

} // namespace quorumd::api::etcd
