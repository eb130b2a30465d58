#include "daemon/client/range_pages.hpp"

namespace quorumd::client {

void set_prefix(std::string& key, std::string& range_end, std::string_view prefix) {
  key = prefix.empty() ? std::string(1, '\0') : std::string(prefix);
  range_end = kv::prefix_end(prefix);
}

/// Retries until the deadline if no endpoint can be reached, but not for the first page.
coro::task<call_result> range_pages::ask(client_body body, coro::time_point deadline) {
  constexpr std::chrono::milliseconds pause{50};
  for (;;) {
    call_result answer = co_await cluster_.client.call(body, deadline);
    const wire::request_errc code = answer.has_error() ? answer.error().code() : wire::request_errc::none;
    // If the member has stopped, the error is its goodbye and not the dial that failed afterwards.
    const bool nobody = answer.has_error() && (code == wire::request_errc::none || wire::worth_retrying(code));
    if (!nobody || !begun_ || cluster_.loop.now() + pause >= deadline) co_return answer;
    co_await cluster_.loop.timers().sleep_for(pause);
  }
}

/// How long a revision stays readable between two pages, for example if the reader of a pipe is slow.
constexpr std::chrono::seconds page_keep{30};

coro::task<call_result> range_pages::next() {
  kv::range_request r;
  r.key = what_.key;
  r.range_end = what_.range_end;
  r.revision = what_.revision;
  r.limit = what_.limit;
  r.keys_only = what_.keys_only;
  r.skip_count = !what_.count;
  client_body body = range_read{.request = r, .serializable = what_.serializable, .max_age = what_.max_age, .keep = {}};
  // A range of one page does not need the revision any longer. The second page asks for it again.
  if (what_.keep || begun_) std::get<range_read>(body).keep = page_keep;
  const coro::time_point deadline = cluster_.deadline();
  call_result answer = co_await ask(body, deadline);
  done_ = true;
  if (answer.has_error()) co_return answer;
  const auto* page = body_of<kv::range_reply>(answer);
  if (page == nullptr) co_return unexpected_answer(cluster_.client);
  if (!what_.revision) what_.revision = page->revision;
  begun_ = true;
  if (what_.count) {
    count_ = page->count;
    what_.count = false;
  }
  if (!page->more || page->kvs.empty() || what_.range_end.empty()) co_return answer;
  if (what_.limit != 0) {
    if (page->kvs.size() >= what_.limit) co_return answer;
    what_.limit -= page->kvs.size();
  }
  done_ = false;
  what_.key = std::string(page->kvs.back().key) + '\0';
  co_return answer;
}

} // namespace quorumd::client
