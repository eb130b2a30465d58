#include "daemon/client/key_versions.hpp"

namespace quorumd::client {

coro::task<call_result> read_versions(context* s, std::string key, revision last, std::uint64_t limit, bool stale) {
  const std::string end = key + '\0';
  client_body body = range_read{.request = {.key = key,
                                            .range_end = end,
                                            .limit = limit,
                                            .max_mod_revision = last,
                                            .kind = kv::range_kind::versions},
                                .serializable = stale};
  call_result answer = co_await s->call(body);
  if (const auto* found = body_of<kv::range_reply>(answer); found != nullptr && found->history) co_return answer;
  if (!answer && answer.error().code() != wire::request_errc::invalid) co_return answer;

  body = range_read{.request = {.key = key, .revision = last}, .serializable = stale};
  answer = co_await s->call(body);
  const auto facts = std::make_shared<kv::history_facts>();
  if (!answer && answer.error().store().code() == kv::errc::compacted) {
    facts->compacted = answer.error().store().bound();
    answer = client_answer{{.body = kv::range_reply()}, {}};
  }
  auto* const found = answer ? std::get_if<kv::range_reply>(&answer->reply.body) : nullptr;
  if (found == nullptr) co_return failure_of(*s, answer);
  found->revision = {};
  found->history = facts;
  found->more = !found->kvs.empty() && found->kvs.front().version > 1;
  co_return answer;
}

} // namespace quorumd::client
