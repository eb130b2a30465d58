#include "daemon/api/etcd/open_calls.hpp"

#include "rpc.pb.h"

#include <algorithm>
#include <utility>

/// Calls with many requests.
namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

/// The memory of a stream besides its watches and its call.
constexpr std::size_t stream_bytes = 1024;

watch_create create_of(const pb::WatchCreateRequest& r) {
  watch_create w{.key = r.key(),
                 .range_end = r.range_end(),
                 .start_revision = r.start_revision(),
                 .id = r.watch_id(),
                 .progress_notify = r.progress_notify(),
                 .prev_kv = r.prev_kv(),
                 .fragment = r.fragment()};
  for (const int f : r.filters()) {
    w.no_put |= f == pb::WatchCreateRequest::NOPUT;
    w.no_delete |= f == pb::WatchCreateRequest::NODELETE;
  }
  return w;
}

} // namespace

/// Takes complete messages while there is room for their requests.
void open_calls::take_messages(std::int32_t id, call& c, bool in_turn) {
  if (c.waits) return;
  if (!c.asked && the_service().awaits_its_standing()) return wait(id, c);
  if (!c.asked) begin_stream(id, c);
  std::string_view rest = c.body;
  while (!c.over && rest.size() >= prefix_bytes && rest.size() - prefix_bytes >= message_length(rest)) {
    if (!may_take() || (!in_turn && !waiting_.empty())) {
      wait(id, c);
      break;
    }
    const std::string_view message = rest.substr(prefix_bytes, message_length(rest));
    if (rest[0] != 0) {
      finish(id, {grpc_code::internal, "grpc: compressed flag set with identity or empty encoding"});
      return drop_body(c);
    }
    take_message(id, c, message);
    rest.remove_prefix(prefix_bytes + message.size());
  }
  if (c.over) return drop_body(c);
  const std::size_t taken = c.body.size() - rest.size();
  c.body.erase(0, taken);
  body_bytes_ -= taken;
  the_service().memory().requests.give(taken);
  if (c.head.what == method::lease_keep_alive && c.whole && c.body.empty() && c.unanswered == 0) finish(id, {});
}

void open_calls::begin_stream(std::int32_t id, call& c) {
  c.asked = true;
  if (refuse_call(id, c)) {
    c.over = true;
    return;
  }
  count_start(c);
  if (c.head.what == method::watch) begin_watches(id, c);
}

void open_calls::begin_watches(std::int32_t id, call& c) {
  const auto place = the_service().hold_place(static_cast<std::uint64_t>(id), stream_bytes);
  if (!place) return;
  const watch_stream::options o{.progress_interval = the_service().options().progress_interval,
                                .number = static_cast<unsigned>(id) / 2,
                                .joined_bytes_max = the_service().options().queue_bytes_max / 2,
                                .needs_leader = c.head.needs_leader,
                                .by = c.head.by};
  c.watches = std::make_shared<watch_stream>(the_service(), id, *place, events_, o);
  the_service().node().call([w = c.watches](node::group&) { w->begin(); });
}

void open_calls::take_message(std::int32_t id, call& c, std::string_view message) {
  ++counts_of(c).received;
  if (c.head.what == method::watch)
    take_watch_message(id, c, message);
  else
    take_renewal(id, c, message);
}

void open_calls::take_renewal(std::int32_t id, call& c, std::string_view message) {
  parse<pb::LeaseKeepAliveRequest>(id, message, [&](const pb::LeaseKeepAliveRequest& r) {
    ++c.unanswered;
    if (the_service().options().open_members_and_renewals) c.head.by = node::of_the_member();
    if (const node::credentials_ref by = c.head.by; by && !by->jwt.empty())
      c.head.by = the_service().caller_with(by->jwt); // it may have expired since the stream began
    the_service().write(static_cast<std::uint64_t>(id), slot_of(c.head.what), the_service().limits({}), c.head.by,
                        kv::lease_question{.what = kv::lease_question::kind::renew,
                                           .id = lease_id(static_cast<std::uint64_t>(r.id()))});
  });
}

/// Counts an answer. Returns whether it was the last one.
bool open_calls::last_answer(std::int32_t id) {
  const auto found = calls_.find(id);
  if (found == calls_.end() || found->second.head.what != method::lease_keep_alive) return false;
  call& c = found->second;
  --c.unanswered;
  return c.whole && c.body.empty() && c.unanswered == 0;
}

void open_calls::take_watch_message(std::int32_t id, call& c, std::string_view message) {
  parse<pb::WatchRequest>(id, message, [&](const pb::WatchRequest& r) {
    switch (r.request_union_case()) {
    case pb::WatchRequest::kCreateRequest: {
      // A refusal would make the client give the watch up. After this end it logs in again and resumes all of them.
      if (const node::credentials_ref by = c.head.by;
          by && !by->jwt.empty() && the_service().caller_with(by->jwt)->jwt.empty())
        return end_lasting(id, c, token_is_over());
      watch_create w = create_of(r.create_request());
      const std::size_t held = w.key.size() + w.range_end.size();
      return ask_watches(id, c, held, [w = std::move(w)](watch_stream& s) { s.create(w); });
    }
    case pb::WatchRequest::kCancelRequest:
      return ask_watches(
          id, c, 0, [which = r.cancel_request().watch_id()](watch_stream& s) { s.cancel(which); },
          r.cancel_request().watch_id());
    case pb::WatchRequest::kProgressRequest:
      return ask_watches(id, c, 0, [](watch_stream& s) { s.ask_progress(); });
    case pb::WatchRequest::REQUEST_UNION_NOT_SET: // ignored, as in etcd
      return;
    }
  });
}

template <class Do>
void open_calls::ask_watches(std::int32_t id, call& c, std::size_t held, Do act, std::optional<std::int64_t> cancels) {
  the_service().call(static_cast<std::uint64_t>(id), 0, held, false,
                     {.by = c.head.by, .what = kv::errand::open_stream, .timeout = the_service().options().timeout_max},
                     [this, w = c.watches, act = std::move(act), cancels](node::group& g, const node::reply_to& to) {
                       w->ask(
                           [this, w, act, &g, to] {
                             act(*w);
                             the_service().release(g, to);
                           },
                           cancels);
                     });
}

void open_calls::reply_room_came() {
  for (auto& [id, c] : calls_)
    if (c.watches) c.watches->room_came();
}

void open_calls::left(std::int32_t id, std::size_t bytes) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  if (found->second.watches) found->second.watches->left(bytes);
  if (found->second.pages) page_left(found->second, bytes);
}

void open_calls::end_lasting(std::int32_t id, call& c, const grpc_status& s) {
  if (c.steps)
    c.steps->fail(s);
  else if (c.watches)
    the_service().node().call([w = c.watches, s](node::group&) { w->end(s); });
  else
    finish(id, s);
}

void open_calls::stop() {
  // The group may have ended when their turn comes, and then nothing would answer them.
  for (const std::int32_t id : std::exchange(waiting_, {})) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) continue;
    call& c = found->second;
    c.waits = false;
    if (!c.steps && !c.watches && !c.over) finish(id, {grpc_code::unavailable, "etcdserver: server stopped"});
  }
  for (auto& [id, c] : calls_)
    if (c.steps || c.watches) end_lasting(id, c, {grpc_code::unavailable, "etcdserver: server stopped"});
}

void open_calls::close_streams() {
  for (auto& [id, c] : calls_) {
    if (c.watches) c.watches->close();
    if (c.steps) c.steps->cancel();
  }
}

} // namespace quorumd::api::etcd
