#include "daemon/replication/mirror/change_feed.hpp"

#include <format>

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

bool change_feed::next(pb::WatchResponse& r, coro::duration timeout) {
  const auto message = line_->next(timeout);
  if (!message) {
    if (const auto end = line_->outcome())
      throw start_over{.lacks_history = is_too_large(*end), .must_verify = true, .is_too_large = is_too_large(*end)};
    return false;
  }
  if (!r.ParseFromString(*message))
    throw failure(std::format("{}: its events are not etcd's", source_.cluster().name()));
  if (r.cancel_reason().contains("permission denied")) (void)source_.count(0); // fails unless the token was old
  if (r.canceled()) throw start_over{.lacks_history = r.compact_revision() != 0};
  if (r.events().empty()) return true;
  source_.cluster().check({}, r.header());
  if (std::exchange(term_, r.header().raft_term()) != r.header().raft_term()) questions_left_ = 2;
  // If a watch begins exactly at the compacted revision, many versions of etcd leave its deletions out.
  if (!std::exchange(has_begun_, true)) source_.revision(after_);
  return true;
}

} // namespace quorumd::mirror
