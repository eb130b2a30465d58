#include "daemon/api/session/request_log.hpp"

#include "daemon/node/keyspace/keyspace.hpp"
#include "daemon/node/state/audit_events.hpp"

namespace quorumd::api {

namespace {

/// An overload makes every request slow, and reports must not add to it.
constexpr std::chrono::seconds slow_report_pause{1};

} // namespace

void request_log::wrote(const node::reply_to& to, const kv::reply& r) {
  auto* const t = static_cast<request_trace*>(to.timer);
  const std::uint64_t keys = node::deleted_by(r);
  if (keys <= 1 || t == nullptr || !t->is_write || t->range_end.view().empty()) return;
  const node::keyspace& space = session_.node.the_keyspace();
  if (keys >= node::large_deletion_keys || (!space.is_witness() && space.store().keys() == 0))
    session_.watcher.deletion_answered(report_of(*t, space.now()), keys, r.revision);
}

void request_log::answered(const node::reply_to& to, std::size_t reply_bytes, bool failed) {
  auto* const t = static_cast<request_trace*>(to.timer);
  if (t == nullptr) return;
  t->reply_bytes = static_cast<std::uint32_t>(reply_bytes);
  t->failed = failed;
  answered_.prepend({t, t});
  if (t->operation != nullptr && (oldest_ == nullptr || t->received() < oldest_->received())) oldest_ = t;
}

trace_list request_log::flush(coro::time_point now) {
  if (answered_.first != nullptr) identify(answered_.first->by);
  request_trace* const oldest = std::exchange(oldest_, nullptr);
  const coro::duration slow = session_.options.slow_request;
  if (oldest != nullptr && slow != coro::duration() && now - oldest->received() >= slow && now >= silent_until_) {
    silent_until_ = now + slow_report_pause;
    session_.watcher.slow_request(report_of(*oldest, now));
  }
  return std::exchange(answered_, {});
}

void request_log::identify(const node::credentials_ref& by) {
  if (by == identified_ || !node::caller_of(by)) return;
  const std::string name = node::name_of_caller(session_.node.the_keyspace().store(), by->view());
  if (name.empty()) return; // this member may not know the token yet
  session_.profile->set_user(name);
  identified_ = by;
}

request_report request_log::report_of(request_trace& t, coro::time_point now) {
  t.stop(now);
  client::client_row who = session_.profile->row();
  who.user = node::name_of_caller(session_.node.the_keyspace().store(), node::caller_of(t.by));
  return {.client = std::move(who),
          .subject = {t.operation, t.key.view(), t.range_end.view()},
          .request_bytes = t.request_bytes,
          .reply_bytes = t.reply_bytes,
          .took = now - t.received(),
          .longest = t.longest(),
          .failed = t.failed};
}

} // namespace quorumd::api
