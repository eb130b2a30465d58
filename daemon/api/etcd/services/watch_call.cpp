#include "daemon/api/etcd/calls/response_stream.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "daemon/api/etcd/services/watch_stream.hpp"
#include "rpc.pb.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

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

/// Passes the messages of a Watch to its watch_stream on the group's loop.
class watch_call final : public long_call {
 public:
  watch_call(const call_context& context, call& c, std::shared_ptr<watch_stream> stream)
      : context_(context)
      , call_(c)
      , stream_(std::move(stream)) {
    note_window();
  }

  void take_message(std::string_view message) override {
    call_request(context_, call_, message).parse<pb::WatchRequest>([this](const pb::WatchRequest& r) { take(r); });
  }
  void fail(const grpc_status& s) override { stream_->fail(s); }
  void cancel() override { stream_->cancel(); }
  void leader_lost() override {} // the stream notices it itself
  void sent(std::size_t bytes) override {
    note_window();
    stream_->sent(bytes);
  }
  void capacity_freed() override {
    note_window();
    stream_->capacity_freed();
  }

 private:
  void note_window() { stream_->set_window(context_.output.transport().window_of(call_.id)); }

  void take(const pb::WatchRequest& r) {
    switch (r.request_union_case()) {
    case pb::WatchRequest::kCreateRequest:
      return create(create_of(r.create_request()));
    case pb::WatchRequest::kCancelRequest: {
      const std::int64_t which = r.cancel_request().watch_id();
      return ask(0, which, [which](watch_stream& s) { s.cancel_watch(which); });
    }
    case pb::WatchRequest::kProgressRequest:
      return ask(0, std::nullopt, [](watch_stream& s) { s.ask_progress(); });
    case pb::WatchRequest::REQUEST_UNION_NOT_SET: // ignored, as in etcd
      return;
    }
  }

  void create(watch_create w) {
    // A refusal would make the client give the watch up. After this end it logs in again and resumes all of them.
    if (const node::credentials_ref& by = call_.head.by;
        by && !by->jwt.empty() && context_.service.rights().caller_with(by->jwt)->jwt.empty())
      return fail(token_is_over());
    const std::size_t held = w.key.size() + w.range_end.size();
    ask(held, std::nullopt, [w = std::move(w)](watch_stream& s) { s.create(w); });
  }

  /// Runs `act` on the group's loop. See watch_stream::ask().
  template <class Act>
  void ask(std::size_t held, std::optional<std::int64_t> cancels, Act act) {
    service& s = context_.service;
    s.call(static_cast<std::uint64_t>(call_.id), 0, held, false,
           {.by = call_.head.by, .what = kv::action::open_stream, .timeout = s.options().timeout_max},
           [out = &s.outbox(), stream = stream_, act = std::move(act), cancels](node::keyspace& space,
                                                                                const node::reply_to& to) {
             stream->ask(
                 [out, stream, act, &space, to] {
                   act(*stream);
                   out->release(space, to);
                 },
                 cancels);
           });
  }

  const call_context& context_;
  call& call_; ///< owns this object
  const std::shared_ptr<watch_stream> stream_;
};

} // namespace

std::shared_ptr<long_call> open_watch(const call_context& context, call& c) {
  service& s = context.service;
  auto slot = s.admission().admit_long_call(static_cast<std::uint64_t>(c.id), stream_bytes);
  if (!slot) return nullptr;
  const watch_stream::options o{.progress_interval = s.options().progress_interval,
                                .number = static_cast<unsigned>(c.id) / 2,
                                .joined_bytes_max = s.options().queue_bytes_max / 2,
                                .needs_leader = c.head.needs_leader,
                                .by = c.head.by};
  auto stream = std::make_shared<watch_stream>(s.outbox(), *std::move(slot), context.events, o);
  s.node().call([stream](node::keyspace&) { stream->begin(); });
  return std::make_shared<watch_call>(context, c, std::move(stream));
}

} // namespace quorumd::api::etcd
