#include "daemon/client/restore_detector.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace quorumd::client {
namespace {

/// A revision that the store has reached, by this reply. A watch may start in the future, so only its progress counts.
revision reached_by(const client_reply& r, revision watched_from) {
  if (const auto* read = std::get_if<kv::range_reply>(&r.body)) return read->revision;
  if (const auto* done = std::get_if<kv::reply>(&r.body)) return done->revision;
  const auto* changes = std::get_if<watch_reply>(&r.body);
  return changes != nullptr && changes->next.at > watched_from ? changes->next.at.prev() : revision();
}

bool reads_newest(const client_body& body) {
  const auto* read = std::get_if<range_read>(&body);
  return read != nullptr && !read->serializable && read->max_age.count() == 0 && !read->request.revision;
}

} // namespace

coro::task<call_result> restore_detector::call(client* c, client_body body, coro::time_point deadline,
                                               kv::session_call as) {
  const revision at_least = reads_newest(body) ? highest_ : revision();
  const std::uint64_t restores_before = restores_;
  const auto* watch = std::get_if<watch_request>(&body);
  const revision watched_from = watch == nullptr ? revision() : watch->start.at;
  call_result answer = co_await c->call(std::move(body), deadline, client::repeat::idempotent, as);
  if (answer.has_error() && answer.error().code() != request_errc::store) co_return answer;

  const revision reached = answer ? reached_by(answer->reply, watched_from) : revision();
  const cluster_id cluster = c->server().cluster; // early versions name none
  const bool went_back = answer && restores_ == restores_before && reached < at_least;
  if (went_back || (cluster && cluster_ && cluster != cluster_)) {
    highest_replaced_ = std::max(highest_replaced_, std::exchange(highest_, revision()));
    ++restores_;
  }
  if (cluster) cluster_ = cluster;
  highest_ = std::max(highest_, reached);
  co_return answer;
}

range_read revision_probe(std::string_view key, std::string_view range_end) {
  return {.request = {.key = key, .range_end = range_end, .limit = 1, .keys_only = true, .skip_count = true}};
}

} // namespace quorumd::client
