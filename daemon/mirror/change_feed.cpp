#include "daemon/mirror/change_feed.hpp"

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

change_feed::revision_changes* change_feed::peek(coro::duration patience) {
  while (revisions_.size() <= (last_is_partial_ ? 1U : 0U)) {
    if (const auto message = line_->next(patience))
      take(*message);
    else if (const auto end = line_->outcome())
      throw start_over{.lacks_history = is_too_large(*end), .must_verify = true};
    else
      return nullptr;
  }
  return &revisions_.front();
}

void change_feed::take(const std::string& message) {
  pb::WatchResponse r;
  if (!r.ParseFromString(message)) throw failure(source_.cluster().name() + ": its events are not etcd's");
  if (r.cancel_reason().find("permission denied") != std::string::npos)
    (void)source_.count(0); // fails unless the token was old
  if (r.canceled()) throw start_over{.lacks_history = r.compact_revision() != 0};
  if (r.events().empty()) return;
  source_.cluster().check({}, r.header());
  // If a watch begins exactly at the compacted revision, many versions of etcd leave its deletions out.
  if (!std::exchange(has_begun_, true)) source_.revision(after_);
  last_is_partial_ = r.fragment();
  for (mvccpb::Event& e : *r.mutable_events()) {
    mvccpb::KeyValue& kv = *e.mutable_kv();
    if (revisions_.empty() || revisions_.back().revision != kv.mod_revision())
      revisions_.push_back({kv.mod_revision()});
    if (!source_.has(kv.key())) continue;
    revisions_.back().changes.add(kv.key().substr(source_.prefix().size()),
                                  change::of_key(e.type() != mvccpb::Event::PUT, std::move(*kv.mutable_value())));
  }
  constexpr std::size_t change_bytes = 128; // in memory
  const delta& last = revisions_.back().changes;
  if (last.bytes() + last.size() * change_bytes > grpc_line::message_bytes_max) throw start_over{.lacks_history = true};
}

} // namespace quorumd::mirror
