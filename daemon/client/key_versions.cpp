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
  co_return failure_of(*s, answer);
}

} // namespace quorumd::client
