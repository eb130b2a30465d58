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
  responses_.clear();
  ended_ = false;
  service& s = steps_.the_service();
  const auto place = s.admission().hold_place(static_cast<std::uint64_t>(steps_.id()), key_watch_bytes);
  if (!place) return;
  const watch_stream::options o{.number = static_cast<unsigned>(steps_.id()),
                                .joined_bytes_max = key_watch_joined_bytes_max,
                                .by = steps_.caller()};
  const auto stream = std::make_shared<watch_stream>(s.outbox(), steps_.id(), *place, events_, o);
  stream->window().set_unsent_max(node::small_reply_bytes);
  stream->window().set_credit(node::small_reply_bytes);
  stream_.emplace(s.node(), stream);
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
  if (stream_) stream_->close();
  stream_.reset();
  if (held_bytes_ != 0) steps_.the_service().budget().left(std::exchange(held_bytes_, 0));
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
    held_bytes_ += s.content.size();
    steps_.the_service().budget().holds(s.content.size());
  } else {
    stream_->left(s.content.size());
  }
  steps_.wake();
}

bool key_watch::next(etcdserverpb::WatchResponse& into) {
  if (responses_.empty() || !parse_watch_response(responses_.front(), into)) return false;
  const std::size_t bytes = responses_.front().size();
  responses_.pop_front();
  held_bytes_ -= bytes;
  stream_->left(bytes);
  steps_.the_service().budget().left(bytes);
  return true;
}

} // namespace quorumd::api::etcd
