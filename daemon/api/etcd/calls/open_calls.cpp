#include "daemon/api/etcd/calls/open_calls.hpp"

#include <chrono>
#include <map>

namespace quorumd::api::etcd {
namespace {

/// A connection with more calls is checked once a second.
constexpr std::size_t calls_checked_often_max = 1000;
constexpr auto seldom_check_interval = std::chrono::seconds(1);

} // namespace

call_head& open_calls::begin(std::int32_t id, message_sink& sink) {
  service_.loop().assert_here();
  call& c = calls_.open(id);
  QUORUMD_INVARIANT(c.sink == nullptr, "a transport opens each id once");
  c.sink = &sink;
  if (const auto refused = calls_.admit(c)) output_.finish(id, *refused);
  return c.head;
}

call_head& open_calls::begin_json(json_framing& to, json_call::options o) {
  service_.loop().assert_here();
  call* const begun = calls_.find(o.id);
  call& c = begun != nullptr ? *begun : calls_.open(o.id);
  QUORUMD_INVARIANT(!c.json && c.body.empty(), "a call turns to JSON before its first bytes");
  c.head.what = o.what;
  c.json = std::make_unique<json_call>(service_, to, std::move(o));
  c.sink = c.json.get();
  return c.head;
}

call_head* open_calls::find(std::int32_t id) {
  call* const c = calls_.find(id);
  return c != nullptr ? &c->head : nullptr;
}

bool open_calls::receive(std::int32_t id, std::span<const std::byte> bytes, bool are_last) {
  call* const c = calls_.find(id);
  if (c == nullptr) return false;
  if (c->json) {
    receive_json(*c, bytes, are_last);
    return true;
  }
  if (!bytes.empty() || !are_last) intake_.data(*c, bytes);
  if (are_last) intake_.whole(*c);
  return true;
}

void open_calls::receive_json(call& c, std::span<const std::byte> text, bool is_last) {
  service_.rights().meet(c.head.by);
  json_call::parsed parsed;
  if (const auto refused = c.json->parse(text, is_last, parsed)) return reject(c.id, *refused);
  if (!parsed.messages.empty()) intake_.data(c, std::as_bytes(std::span(parsed.messages)));
  if (parsed.is_complete) intake_.whole(c);
}

void open_calls::reject(std::int32_t id, const grpc_status& why) {
  if (call* const c = calls_.find(id)) c->sink->end(id, why);
  closed(id);
}

bool open_calls::is_within_object(std::int32_t id) {
  const call* const c = calls_.find(id);
  return c != nullptr && c->json && c->json->is_within_object();
}

void open_calls::closed(std::int32_t id) {
  call* const c = calls_.find(id);
  if (c == nullptr) return;
  output_.count_end(*c, grpc_code::canceled);
  pages_.drop(id);
  if (c->handler) c->handler->cancel();
  calls_.close(*c);
}

void open_calls::sent(std::int32_t id, std::size_t bytes) {
  const call* const c = calls_.find(id);
  if (c == nullptr) return;
  if (c->json) bytes = c->json->sent(bytes);
  if (c->handler) c->handler->sent(bytes);
  pages_.sent(id, bytes);
}

void open_calls::window_changed(std::int32_t id) {
  if (const call* const c = calls_.find(id); c != nullptr && c->handler) c->handler->capacity_freed();
  pages_.window_changed(id);
}

void open_calls::resume_waiting() {
  pages_.ask_for_pages();
  intake_.take_waiting();
}

reply_batch open_calls::take_replies() {
  came_.clear();
  reply_batch batch = service_.take(came_);
  for (std::span<const std::byte> rest = came_.bytes(); !rest.empty();) deliver(next_staged(rest));
  came_.clear();
  return batch;
}

void open_calls::deliver(const staged& s) {
  const std::int32_t id = s.stream;
  if (s.kind == staged_kind::plain) return routes_.take_reply(id, s.text());
  call* const c = calls_.find(id);
  if (c == nullptr || !output_.transport().is_open(id)) { // the client gave the call up
    if (s.kind == staged_kind::begun || s.kind == staged_kind::page) pages_.discard(s);
    return;
  }
  if (c->stage == call_stage::trial) {
    intake_.end_trial(*c, s.kind == staged_kind::too_large);
    if (s.kind == staged_kind::too_large) return;
  }
  if (c->handler && c->handler->intercept(s)) return;
  switch (s.kind) {
  case staged_kind::answer:
    output_.send(id, s.content);
    return output_.end(id, {});
  case staged_kind::part:
    output_.send(id, s.content);
    if (c->is_drained()) output_.end(id, {});
    return;
  case staged_kind::begun:
  case staged_kind::page:
    return pages_.take(s, c->head);
  case staged_kind::too_large:
  case staged_kind::end: {
    const grpc_status why = c->handler ? c->handler->explain(s.status()) : s.status();
    return pages_.sends(id) ? pages_.end_early(id, why) : output_.finish(id, why);
  }
  case staged_kind::result:
  case staged_kind::plain:
    return;
  }
}

void open_calls::refuse(std::uint64_t id, node::request_errc why, std::string_view text) {
  if (is_plain_number(id)) return routes_.refuse(id, text);
  refuse_with(id, status_of(why, text));
}

void open_calls::refuse(std::uint64_t id, const kv::error& why) {
  if (is_plain_number(id)) return routes_.refuse(id, why.message());
  refuse_with(id, status_of(why));
}

/// A long call sees the service's refusal in the same form as the group's.
void open_calls::refuse_with(std::uint64_t id, const grpc_status& s) {
  const staged refusal{.kind = staged_kind::end,
                       .code = s.code,
                       .stream = static_cast<std::int32_t>(id),
                       .content = std::as_bytes(std::span(s.text))};
  const call* const c = calls_.find(refusal.stream);
  if (c != nullptr && (!c->handler || !c->handler->intercept(refusal))) output_.finish(refusal.stream, s);
}

void open_calls::reply_capacity_freed() {
  for (auto& [id, c] : calls_)
    if (c.handler) c.handler->capacity_freed();
}

void open_calls::stop() {
  const grpc_status stopped{grpc_code::unavailable, "etcdserver: server stopped"};
  // The group may have ended when their turn comes, and then nothing would answer them.
  intake_.refuse_waiting(stopped);
  for (auto& [id, c] : calls_)
    if (c.holds_slot()) c.handler->fail(stopped);
}

void open_calls::close_streams() {
  for (auto& [id, c] : calls_)
    if (c.handler) c.handler->cancel();
}

void open_calls::drop() {
  intake_.forget_waiting();
  pages_.drop_all();
}

bool open_calls::check_deadlines(coro::time_point now) {
  if (calls_.size() > calls_checked_often_max && now - checked_at_ < seldom_check_interval) return false;
  checked_at_ = now;
  calls_.trim();
  pages_.end_slow(now);
  check_long_calls(now);
  return true;
}

void open_calls::check_long_calls(coro::time_point now) {
  // A call that lasts outlives its JWT, but not the trust in the JWT's key.
  const bool new_keys = service_.rights().tokens().keys_changed();
  std::map<const node::credentials*, bool> verified;
  const auto is_signed = [&](const node::credentials& by) {
    const auto [known, is_new] = verified.try_emplace(&by);
    if (is_new) known->second = service_.rights().tokens().is_still_signed(by);
    return known->second;
  };
  const bool leaderless = service_.node().leader().missed(now);
  // Strangers may have opened their calls before this member knew that it needs users.
  const bool sheds = service_.node().auth().needs_users() && service_.shared().watch_bytes.is_nearly_full() &&
                     service_.rights().guest().is_guest();
  for (auto& [id, c] : calls_) {
    if (!c.handler) continue;
    if (sheds && c.lasts() && !node::caller_of(c.head.by)) c.handler->fail(no_memory_for_guests());
    if (new_keys && c.lasts() && c.head.by && !is_signed(*c.head.by)) c.handler->fail(token_is_over());
    c.handler->tick(now);
    // Paused calls may hold so much that reply_capacity_freed() is never called.
    if (service_.budget().reply_bytes.used() != 0 && output_.transport().window_of(id) != 0)
      c.handler->capacity_freed();
    if (leaderless && c.head.needs_leader && c.lasts()) c.handler->leader_lost();
  }
}

} // namespace quorumd::api::etcd
