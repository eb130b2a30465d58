#include "daemon/api/etcd/services/key_watch.hpp"

#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "daemon/api/etcd/services/watch_stream.hpp"

#include "rpc.pb.h"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace quorumd::api::etcd {
namespace {

/// The memory that the stream takes.
constexpr std::size_t key_watch_bytes = 1024;
constexpr std::size_t key_watch_joined_bytes_max = std::size_t{4} * 1024 * 1024;

bool parse_watch_response(std::string_view prefixed, etcdserverpb::WatchResponse& into) {
  return into.ParseFromArray(prefixed.data() + prefix_bytes, static_cast<int>(prefixed.size() - prefix_bytes));
}

} // namespace

void key_watch::start(std::initializer_list<interest> all) {
  QUORUMD_INVARIANT(!stream_, "a watch stops before it starts again");
  responses_.clear();
  ended_ = false;
  service& s = steps_.the_service();
  auto slot = s.admission().admit_long_call(static_cast<std::uint64_t>(steps_.id()), key_watch_bytes);
  if (!slot) return;
  const watch_stream::options o{.number = static_cast<unsigned>(steps_.id()),
                                .unsent_bytes_max = node::small_reply_bytes,
                                .joined_bytes_max = key_watch_joined_bytes_max,
                                .by = steps_.caller()};
  const auto stream = std::make_shared<watch_stream>(s.outbox(), *std::move(slot), events_, o);
  stream->set_window(node::small_reply_bytes);
  stream_ = stream;
  first_id_ = next_id_;
  std::vector<watch_create> creates;
  for (const interest& w : all)
    creates.push_back({.key = std::string(w.key),
                       .range_end = std::string(w.end),
                       .start_revision = w.from,
                       .id = next_id_++,
                       .no_put = w.no_put,
                       .no_delete = w.no_delete});
  s.node().call([stream, creates = std::move(creates)](node::keyspace&) {
    stream->begin();
    for (const watch_create& c : creates) stream->create(c);
  });
}

void key_watch::stop() {
  if (stream_) stream_->cancel();
  stream_.reset();
  if (!memory_) return;
  memory_.release();
  steps_.the_service().reply_bytes_freed();
}

void key_watch::take(const staged& s) {
  etcdserverpb::WatchResponse r;
  if (!stream_ || !parse_watch_response(s.text(), r)) return;
  // A refused watch has no id of its own.
  if (r.created() && r.canceled()) return steps_.fail(concurrency_error(r.cancel_reason()));
  if (r.watch_id() < first_id_) return;
  ended_ = ended_ || r.canceled();
  if (r.events_size() != 0) {
    responses_.emplace_back(s.text());
    memory_.grow(s.content.size());
  } else {
    stream_->sent(s.content.size());
  }
  steps_.wake();
}

bool key_watch::next(etcdserverpb::WatchResponse& into) {
  if (responses_.empty() || !parse_watch_response(responses_.front(), into)) return false;
  const std::size_t bytes = responses_.front().size();
  responses_.pop_front();
  memory_.shrink(bytes);
  stream_->sent(bytes);
  steps_.the_service().reply_bytes_freed();
  return true;
}

} // namespace quorumd::api::etcd
