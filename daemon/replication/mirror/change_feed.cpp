#include "daemon/replication/mirror/change_feed.hpp"

namespace quorumd::mirror {

change_feed::change_feed(key_span& source, std::int64_t after)
    : source_(source)
    , after_(after) {
  source_.revision(after_); // finds an endpoint and a token that work
  pb::WatchRequest request;
  pb::WatchCreateRequest& r = *request.mutable_create_request();
  r.set_key(source.all().key());
  r.set_range_end(source.all().range_end());
  r.set_start_revision(after + 1);
  r.set_fragment(true);
  line_ = source.cluster().open_stream("Watch/Watch", request);
}

bool change_feed::read(engine& into, coro::duration timeout) {
  const auto message = line_->next(timeout);
  if (message)
    take(into, *message);
  else if (const auto end = line_->outcome())
    throw start_over{.lacks_history = is_too_large(*end), .must_verify = true};
  return message.has_value();
}

void change_feed::take(engine& into, const std::string& message) {
  pb::WatchResponse r;
  if (!r.ParseFromString(message)) throw failure(source_.cluster().name() + ": its events are not etcd's");
  if (r.cancel_reason().find("permission denied") != std::string::npos)
    (void)source_.count(0); // fails unless the token was old
  if (r.canceled()) throw start_over{.lacks_history = r.compact_revision() != 0};
  if (r.events().empty()) return;
  source_.cluster().check({}, r.header());
  // If a watch begins exactly at the compacted revision, many versions of etcd leave its deletions out.
  if (!std::exchange(has_begun_, true)) source_.revision(after_);
  for (mvccpb::Event& e : *r.mutable_events()) {
    mvccpb::KeyValue& kv = *e.mutable_kv();
    replication::delta& changes = into.changes_of(revision_of(kv.mod_revision())); // an empty one moves the mark too
    if (!source_.has(kv.key())) continue;
    changes.add(kv.key().substr(source_.prefix().size()),
                replication::change::of_key(e.type() != mvccpb::Event::PUT, std::move(*kv.mutable_value())));
  }
  const revision at = revision_of(r.events().rbegin()->kv().mod_revision());
  into.received(r.fragment() ? at.prev() : at);
  constexpr std::size_t change_bytes = 128; // in memory
  const replication::delta& last = into.changes_of(at);
  if (last.bytes() + last.size() * change_bytes > grpc_line::message_bytes_max) throw start_over{.lacks_history = true};
}

} // namespace quorumd::mirror
